# %% [markdown]
# # 2. Packet loss, jitter, bursts
#
# **Question.** A node sends a heartbeat every second, and 5 % of them are lost. The timeout is 3.5 s. *How often is a
# healthy node declared dead?*

# %%
import altair as alt
import pandas as pd

import hbsim
from lesson import HIGHLIGHT, SIMULATED, THEORY, curves, expect, reveal, titled

hbsim.about()

# %% [markdown]
# ## Predict
#
# How many times *a day*?

# %%
my_guess = None  # false positives per node and day

# %% [markdown]
# ## Run

# %%
lossy = hbsim.run("lossy-network")
rate = lossy.value("false_positives_per_node_day")
reveal(my_guess, rate, "false positives per node and day")

# %%
expect(rate, about=10.3, within=0.9)
expect(0.95 * 0.05**3 * 86_400, about=10.26)

# %% [markdown]
# ## Why
#
# The timeout tolerates two lost heartbeats in a row, but not three. With loss $p$ and 86,400 heartbeats a day, the rate
# is
#
# $$\lambda = \frac{(1-p)\,p^{k}}{\eta} = 0.95 \times 0.05^3 \times 86400 = 10.26\ \text{a day}, \qquad k = \left\lfloor T/\eta \right\rfloor = 3$$
#
# This is one of the false positives, event by event:

# %%
example = hbsim.why("lossy-network")
print(example["answer"], "", *(f"{event['time_s']:7.3f} s  {event['text']}" for event in example["events"]), "", *example["explanation"], sep="\n")
expect(sum("lost" in event["text"] for event in example["events"]), about=3, within=0)
assert "3.5 s" in str(example)

# %% [markdown]
# Each additional loss that the detector tolerates multiplies the rate by $p$:

# %%
grid = hbsim.sweep("loss").summary
grid = grid[grid.loss.isin([0.01, 0.05, 0.2])].sort_values("loss", ascending=False)
grid["lost"] = (grid.loss * 100).map("{:g} % lost".format)
misses = alt.X("misses:Q", title="missed heartbeats until a node is declared dead", axis=alt.Axis(values=list(range(2, 8)), format="d"), scale=alt.Scale(domain=[1.8, 7.2]))
simulated = curves(grid, misses, "false_positives_per_node_day", "lost",
                   {"title": "false positives per node and day", "scale": alt.Scale(type="log", domain=[0.001, 20000], clamp=True), "axis": alt.Axis(tickCount=7)}, rare=True)
theory = alt.Chart(grid[grid.wrong_opinions_per_pair_day_calculated > 0.001]).mark_line(color=THEORY, strokeDash=[2, 3], strokeWidth=1.5).encode(misses, alt.Y("wrong_opinions_per_pair_day_calculated:Q"), detail="lost:N")
titled(theory + simulated, "Each additional miss divides false positives by 1 / loss", "Dotted: theory. It also covers rates that are too low for a simulation", height=320)

# %%
by_setting = grid.set_index(["loss", "misses"])
expect(by_setting.wrong_opinions_per_pair_day_calculated[0.2, 3], about=(0.8 * 0.2**2 + 0.8 * 0.2**3) / 2 * 86_400, within=2)
expect(by_setting.false_positives_per_node_day[0.2, 3], about=1658, within=30)

# %% [markdown]
# ## Jitter
#
# With a timeout of *exactly* three intervals, the third heartbeat after two losses arrives exactly at the deadline.
# Jitter decides whether it is in time. How much can this matter if 99 % of the latencies are below 4 ms?

# %%
ties = hbsim.sweep("ties", {"detector.timeout": "2.9s,2.95s,2.98s,2.99s,3s,3.01s,3.02s,3.05s,3.1s"}).summary
timeout = alt.X("timeout_s:Q", title="timeout (s), with a heartbeat interval of 1 s", scale=alt.Scale(zero=False))
base = alt.Chart(ties)
points = base.mark_line(color=SIMULATED, point=alt.OverlayMarkDef(color=SIMULATED)).encode(timeout, alt.Y("false_positives_per_node_day:Q", title="false positives per node and day"))
bars = base.mark_rule(color=SIMULATED).encode(timeout, alt.Y("false_positives_per_node_day_low:Q"), alt.Y2("false_positives_per_node_day_high:Q"))
label = alt.Chart(pd.DataFrame([{"x": 3.0, "y": 428, "label": "exactly three intervals"}])).mark_text(align="left", dx=12, color=HIGHLIGHT, fontSize=13).encode(x="x:Q", y="y:Q", text="label:N")
titled(points + bars + label, "20 ms reduce false positives by a factor of ten", "10 % of the heartbeats are lost. The 95 % intervals are smaller than the points")

# %%
at = ties.set_index("timeout_s").false_positives_per_node_day
expect(at[2.98], about=778, within=12)
expect(at[3.0], about=428, within=12)
expect(at[3.02], about=78, within=4)
expect((0.9 * 0.1**2 + 0.9 * 0.1**3) / 2 * 86_400, about=428, within=0.5)

# %% [markdown]
# Just below 3 s, two losses cause a false positive (778 a day). Just above, it takes three (78 a day). At 3 s, both
# cases are equally likely (428 a day). **Choose a timeout slightly above a multiple of the interval**, such as 3.1 s.
#
# ## Bursts
#
# Now 3.2 % of the messages are lost, either independently or in bursts. The timeout is 3.5 s again.

# %%
independent = hbsim.run("bursts", {"network": {"loss": 0.0323}})
cases = []
for length, good_to_bad, bad_to_good in ((1.5, 0.0222, 0.6667), (2, 0.0167, 0.5), (3.3, 0.01, 0.3), (6.7, 0.005, 0.15), (13, 0.0025, 0.075)):
    bursts = hbsim.run("bursts", {"network.bursts.good_to_bad": good_to_bad, "network.bursts.bad_to_good": bad_to_good})
    cases.append(bursts.summary.assign(length=length, losses="losses in bursts"))
cases.append(independent.summary.assign(length=1.03, losses="independent losses"))
both = pd.concat(cases)
length = alt.X("length:Q", title="mean number of losses in a row", scale=alt.Scale(type="log", domain=[0.9, 15]), axis=alt.Axis(values=[1, 1.5, 2, 3, 5, 10]))
rates = curves(both, length, "false_positives_per_node_day", "losses", {"title": "false positives per node and day", "scale": alt.Scale(type="log"), "axis": alt.Axis(tickCount=4)})
durations = curves(both, length, "wrong_opinion_s_mean", "losses", {"title": "mean duration (s)"})
alt.hconcat(titled(rates, "150 times as many false positives", width=300), titled(durations, "Each of them lasts longer", width=300))

# %%
burst = both[both.length == 3.3].iloc[0]
expect(100 * 0.01 / (0.01 + 0.3), about=3.2, within=0.05)
expect(burst.false_positives_per_node_day, about=413, within=8)
expect(independent.value("false_positives_per_node_day"), about=2.6, within=0.6)
expect(burst.wrong_opinion_s_mean / independent.value("wrong_opinion_s_mean"), between=(4, 7))
expect(burst.false_positives_per_node_day / independent.value("false_positives_per_node_day"), between=(120, 200))
expect(both[both.length == 13].false_positives_per_node_day.iloc[0], between=(150, 250))

# %% [markdown]
# Independent losses cause 2.6 false positives per node and day. Bursts of 3.3 heartbeats cause 413, and each lasts
# about five times as long. With even longer bursts there are fewer, because the bursts are rarer.
#
# ## Remember
#
# - Count how many losses in a row the timeout tolerates. If losses are independent, each additional one divides false
#   positives by 1 / loss.
# - Real losses come in bursts. Measure how many messages are lost in a row, not only the average.
# - Choose a timeout slightly above a multiple of the interval.
#
# ## Exercises
#
# 1. The loss doubles from 5 % to 10 %, with a timeout of 3.5 s. By which factor do false positives increase?
# 2. The loss is 10 %, and there should be less than one false positive per node and day. How many losses in a row must
#    the timeout tolerate?
# 3. Two networks have the same median (50 ms) and 99th percentile (200 ms) of the latency. One distribution is
#    log-normal, the other is Pareto: `hbsim.run("heavy-tail")`. The timeout is 1.5 s, the interval 1 s. By which factor
#    do the false positives differ?
