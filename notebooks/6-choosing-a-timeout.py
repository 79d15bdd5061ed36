# %% [markdown]
# # 6. Choosing a timeout for a goal
#
# **Question.** A cluster has 200 nodes. Its network loses 5 % of the messages, and the mean latency is 50 ms. There are
# two goals:
#
# - 99 % of the crashes are detected within 10 s;
# - there is less than one false positive per week *in the whole cluster*.
#
# *Which heartbeat interval and timeout meet the goals with the fewest messages?*

# %%
import math

import altair as alt
import pandas as pd

import hbsim
from lesson import HIGHLIGHT, THEORY, expect, reveal, titled

hbsim.about()

# %% [markdown]
# ## Predict
#
# Which heartbeat interval do you need?

# %%
my_guess = None  # seconds

# %% [markdown]
# ## Calculate
#
# Detection takes at most $T + D$, so $T$ must be slightly less than 10 s. If $k$ losses in a row cause a false
# positive, the rate in the cluster is
#
# $$\lambda = N\,\frac{(1-p)\,p^k}{\eta}\quad\text{per second}, \qquad k = \left\lfloor\frac{T}{\eta}\right\rfloor$$
#
# Which $k$ is large enough for a week of 604,800 s?

# %%
def per_week(interval, losses, nodes=200, loss=0.05):
    return nodes * (1 - loss) * loss**losses / interval * 604_800

pd.DataFrame([{"losses in a row": k, "longest interval (s)": round(9.9 / k, 2), "false positives per week": float(f"{per_week(9.9 / k, k):.3g}")} for k in range(3, 9)])

# %%
expect(per_week(9.9 / 6, 6), about=1.1, within=0.05)
expect(per_week(1.4, 7), about=0.064, within=0.001)
expect(7 * 24 * 3600, about=604_800)
expect(9.9 / 7, about=1.41, within=0.01)

# %% [markdown]
# With $k = 6$ there are 1.1 false positives per week, slightly too many. $k = 7$ needs an interval of at most 1.41 s
# with a timeout of 9.9 s.
#
# ## All intervals and timeouts
#
# The chart shows the same formula. From one band to the next, the timeout tolerates one more loss.

# %%
grid = pd.DataFrame([
    {"interval": interval / 100, "timeout": timeout / 10, "losses": math.floor(timeout / 10 / (interval / 100))}
    for interval in range(70, 400, 5) for timeout in range(20, 121, 2)
])
grid["per_week"] = [per_week(row.interval, row.losses) for row in grid.itertuples()]
grid["meets_goals"] = [row.per_week < 1 and row.timeout < 9.95 for row in grid.itertuples()]
grid["right"], grid["top"] = grid.interval + 0.05, grid.timeout + 0.2
shade = alt.Scale(type="log", scheme="cividis", reverse=True, domain=[1e-6, 1e7], clamp=True)
heatmap = alt.Chart(grid).mark_rect(strokeWidth=1).encode(
    alt.X("interval:Q", title="heartbeat interval (s)", scale=alt.Scale(domain=[0.7, 4], nice=False), axis=alt.Axis(values=[1, 1.5, 2, 2.5, 3, 3.5, 4], format=".1f")),
    alt.Y("timeout:Q", title="timeout (s)", scale=alt.Scale(domain=[2, 12.2], nice=False), axis=alt.Axis(values=[2, 4, 6, 8, 10, 12])),
    alt.Color("per_week:Q", title=["false positives", "per week"], scale=shade, legend=alt.Legend(format=",~g", values=[1e-6, 1e-4, 0.01, 1, 100, 1e4, 1e6])),
    alt.Stroke("per_week:Q", scale=shade, legend=None),
    x2="right:Q", y2="top:Q",
)
detection_limit = alt.Chart(pd.DataFrame([{"y": 9.95}])).mark_rule(color="white", strokeDash=[6, 4], strokeWidth=2.5).encode(y="y:Q")
edge = grid[grid.meets_goals].groupby("timeout").interval.max().reset_index()
rate_limit = alt.Chart(edge).mark_line(color="white", strokeWidth=3, interpolate="step").encode(x="interval:Q", y="timeout:Q", order="timeout:Q")
best = pd.DataFrame([{"x": 1.4, "y": 9.9, "label": "fewest messages"}])
point = alt.Chart(best).mark_point(color=HIGHLIGHT, shape="diamond", size=200).encode(x="x:Q", y="y:Q")
label = alt.Chart(best).mark_text(color="white", align="left", dx=14, dy=10, fontSize=14, fontWeight="bold").encode(x="x:Q", y="y:Q", text="label:N")
titled(heatmap + detection_limit + rate_limit + point + label, "Only the upper left corner meets both goals", "Below the dashed line detection is fast enough; left of the solid line false positives are rare enough", height=340)

# %% [markdown]
# ## Run
#
# `hbsim tune` does not look for the fewest messages. It changes the current settings as little as the goals require,
# prefers round numbers, and leaves a margin. The conditions `quiet` add no outages and pauses to the scenario.

# %%
found = hbsim.tune("lossy-network", {"conditions": "quiet"}, detect="p99 < 10s", false_positives="< 1/week")
settings = found.settings
chosen = settings[settings.setting == "recommendation"].iloc[0]
reveal(my_guess, chosen.interval_s, "s")
columns = {"setting": "setting", "interval_s": "interval (s)", "timeout_s": "timeout (s)", "messages_per_s": "messages per second", "detection_s_p99": "p99 of detection (s)", "false_positives_per_week": "false positives per week"}
settings[list(columns)].rename(columns=columns)

# %%
expect(chosen.interval_s, about=1)
expect(chosen.timeout_s, about=9)
expect(1.4 / chosen.interval_s, about=1.4)

# %% [markdown]
# It keeps the interval of 1 s, and makes the timeout 9 s. That is inside the region of the chart, and costs 1.4 times
# the fewest messages. A setting at the edge would miss a goal as soon as the network gets slightly worse.
#
# ## Check the formula
#
# With a loss of 0.3 instead of 0.05, false positives are frequent enough to simulate.

# %%
simulation = hbsim.run("lossy-network", {"topology.interval": "1.4s", "detector.timeout": "9.9s", "network.loss": 0.3})
simulated = simulation.value("false_positives_per_node_day") * 200 * 7
low, high = (limit * 200 * 7 for limit in simulation.interval("false_positives_per_node_day"))
calculated = per_week(1.4, 7, loss=0.3)
print(f"simulated: {simulated:,.0f} per week ({low:,.0f} to {high:,.0f}); calculated: {calculated:,.0f}")
expect(calculated, between=(low, high))

# %% [markdown]
# ## Remember
#
# - Start with goals in numbers. State whether they apply to a node or to the cluster.
# - The detection goal limits the timeout. The goal for false positives then limits the interval.
# - Choose $T$ slightly above $k\eta$.
# - Bursts of losses and pauses need a longer timeout. Without `quiet`, `hbsim tune` adds those of a cloud zone.
#
# ## Exercises
#
# 1. The goal is one false positive per *year* instead of per week (52 times rarer). How many losses in a row must it
#    take, and which interval do you need?
# 2. The cluster has 2000 nodes instead of 200. What changes?
# 3. Crashes must be detected within 5 s instead of 10 s. How many more messages does this need?
