# %% [markdown]
# # 3. Topologies and their cost
#
# **Question.** 200 nodes can send heartbeats to one monitor, be probed by it, watch one another, or gossip. *Which
# topology detects a crash first, and what does each cost?*

# %%
import altair as alt
import pandas as pd

import hbsim
from lesson import HIGHLIGHT, SIMULATED, expect, line, reveal, titled

hbsim.about()

# %% [markdown]
# ## Predict
#
# 500 nodes send a heartbeat to every other node every 2 s. How many messages per second is that?

# %%
my_guess = None  # messages per second

# %%
claims = hbsim.explain("peers", {"cluster.nodes": 500, "topology.observers": "all", "topology.interval": "2s"})
all_to_all = claims[claims.metric == "messages_per_s"].value.iloc[0]
reveal(my_guess, all_to_all, "messages per second")
expect(all_to_all, about=500 * 499 / 2, within=0)
expect(all_to_all, about=124_750, within=0)

# %% [markdown]
# $$\frac{N(N-1)}{\eta} = \frac{500 \times 499}{2} = 124{,}750$$
#
# This grows with the square of the number of nodes. The other topologies avoid it.
#
# ## Run
#
# We simulate six topologies with the same 200 nodes and the same crashes. All but SWIM send heartbeats every second and
# use a timeout of 10 s.

# %%
comparison = hbsim.compare("same-crashes", nodes=200)
table = comparison.summary
columns = {"detection_first_s_mean": "first observer (s)", "detection_all_s_mean": "all observers (s)", "messages_per_s": "messages per second", "load_imbalance": "busiest / mean node"}
table.set_index("scenario")[list(columns)].rename(columns=columns).round(2)

# %%
times = pd.concat([
    table.assign(observers=observers, mean=table[f"{column}_mean"], low=table[f"{column}_mean_low"], high=table[f"{column}_mean_high"])
    for observers, column in (("first observer", "detection_first_s"), ("all observers", "detection_all_s"))
])
order = list(table.sort_values("messages_per_s").scenario)
classes = ["first observer", "all observers"]
base = alt.Chart(times)
rows = alt.Y("scenario:N", sort=order, title=None)
colour = alt.Color("observers:N", sort=classes, title=None, legend=alt.Legend(orient="bottom"))
offset = alt.YOffset("observers:N", sort=classes)
bars = base.mark_rule(strokeWidth=3).encode(rows, offset, colour, x=alt.X("low:Q", title="detection time (s)", scale=alt.Scale(domain=[8, 14])), x2="high:Q")
points = base.mark_point().encode(rows, offset, colour, alt.Shape("observers:N", sort=classes, legend=None), x="mean:Q")
titled(bars + points, "Only SWIM is slower; gossip takes longer to inform all nodes", "Mean of 50 crashes, with 95 % intervals", height=240, width=420)

# %%
base = alt.Chart(table.assign(one=1))
rows = alt.Y("scenario:N", sort=order, title=None)
messages = base.mark_bar(color=SIMULATED).encode(rows, alt.X("messages_per_s:Q", title="messages per second"))
busiest = base.mark_point(color=HIGHLIGHT, size=120).encode(rows, alt.X("load_imbalance:Q", title="load of the busiest node / mean load", scale=alt.Scale(type="log", domain=[0.9, 120], nice=False), axis=alt.Axis(values=[1, 3, 10, 30, 100])))
stems = base.mark_rule(color=HIGHLIGHT, strokeWidth=1.5).encode(rows, x="one:Q", x2="load_imbalance:Q")
alt.hconcat(titled(messages, "Gossip and peers send more messages", width=300, height=200), titled(stems + busiest, "but distribute the load evenly", width=300, height=200))

# %%
by = table.set_index("scenario")
expect(by.messages_per_s["pull"] / by.messages_per_s["centralized"], about=2.0, within=0.05)
expect(by.messages_per_s["gossip"] / by.messages_per_s["centralized"], about=3, within=0.01)
expect(by.load_imbalance["centralized"], about=100, within=1)
expect(by.load_imbalance["hierarchical"], about=11, within=0.5)
expect(by.load_imbalance["peers"], between=(1, 1.1))
expect(by.detection_all_s_mean["gossip"] - by.detection_first_s_mean["gossip"], about=3.5, within=0.3)
expect(by.messages_per_s["hierarchical"] / by.messages_per_s["centralized"], about=1.05, within=0.01)

# %% [markdown]
# ## Why
#
# - **Centralized** sends the fewest messages, but its monitor handles 100 times as many as the mean node.
# - **Pull** needs a probe and a reply for each check.
# - **Hierarchical** sends 5 % more messages than centralized, and its busiest node handles only 11 times the mean.
# - **Peers** sends three times as many messages, because each node has three observers. The load is even.
# - **Gossip** sends as many messages as peers, but each contains the state of *all* nodes. After the first observer, it
#   takes another 3.5 s until all nodes have detected a crash.
# - **SWIM**: each node probes one other node per second. A node that does not reply is suspected first. This takes
#   longer in larger clusters.
#
# Do the mean detection times really differ? All topologies had the same crashes, so we can compare them in pairs:

# %%
differences = comparison.differences.query("metric == 'detection_s_mean'").copy()
for column in ("difference", "difference_low", "difference_high"):
    differences[column] *= 1000
close = differences[differences.scenario.isin(["pull", "peers", "gossip", "hierarchical"])]
base = alt.Chart(close)
rows = alt.Y("scenario:N", title=None)
zero = alt.Chart(pd.DataFrame([{"x": 0}])).mark_rule(color="#777777", strokeWidth=1).encode(x="x:Q")
bars = base.mark_rule(color=SIMULATED, strokeWidth=3).encode(rows, x=alt.X("difference_low:Q", title="mean detection time, compared with centralized (ms)"), x2="difference_high:Q")
points = base.mark_point(color=SIMULATED).encode(rows, x="difference:Q")
titled(zero + bars + points, "Differences of milliseconds are significant", "Bars: 95 % intervals of the paired differences", height=150)

# %%
half_width = by.detection_s_mean_high["peers"] - by.detection_s_mean["peers"]
expect(half_width * 1000, about=95, within=15)
expect(close.difference.abs().max(), between=(3, 10))
expect((close.variance_ratio**0.5).min(), between=(20, 100))

# %% [markdown]
# With 50 crashes, each mean is uncertain by 95 ms, but the paired differences are much more precise. Independent
# simulations would need hundreds of times as many runs.
#
# ## Larger clusters

# %%
sizes = pd.concat([hbsim.compare("same-crashes", nodes=nodes).summary.assign(nodes=nodes) for nodes in (50, 100)] + [table.assign(nodes=200)])
mesh = line([50, 100, 200], lambda nodes: nodes * (nodes - 1), scenario="all to all (formula)").rename(columns={"x": "nodes", "y": "messages_per_s"})
mesh["bytes_per_s"] = mesh.messages_per_s * 64
growth = pd.concat([sizes, mesh])[["scenario", "nodes", "messages_per_s", "bytes_per_s"]]
growth = growth[growth.scenario.isin(["centralized", "pull", "gossip", "swim", "all to all (formula)"])]
nodes = alt.X("nodes:Q", title="nodes", scale=alt.Scale(type="log", domain=[45, 220]), axis=alt.Axis(values=[50, 100, 200]))
colour = alt.Color("scenario:N", title=None, sort=["all to all (formula)", "gossip", "swim", "pull", "centralized"])
dash = alt.StrokeDash("scenario:N", legend=None)
base = alt.Chart(growth).mark_line(point=True)
messages = base.encode(nodes, alt.Y("messages_per_s:Q", title="messages per second", scale=alt.Scale(type="log"), axis=alt.Axis(tickCount=4)), colour, dash)
data = base.encode(nodes, alt.Y("bytes_per_s:Q", title="bytes per second", scale=alt.Scale(type="log"), axis=alt.Axis(tickCount=4, format="~s")), colour, dash)
alt.hconcat(titled(messages, "Messages: only all to all is quadratic", width=270), titled(data, "Bytes: gossip is quadratic, too", width=270))

# %%
gossip = sizes[sizes.scenario == "gossip"].set_index("nodes").bytes_per_s
expect(gossip[200] / gossip[50], between=(13, 17))
expect(gossip[200] / 1e6, about=0.98, within=0.02)

# %% [markdown]
# Each gossip message contains a table of all nodes. With four times the nodes, gossip needs about 15 times the
# bandwidth: 0.98 MB per second for 200 nodes.
#
# ## Remember
#
# - Look at the load of the busiest node, not only at the total.
# - Ask *who* has detected a crash: the first observer, or all of them.
# - Compare designs under the same conditions, and look at the differences.
#
# ## Exercises
#
# 1. 500 nodes in ten regions send heartbeats to their coordinators every 2 s. Each coordinator sends a report every
#    5 s. How many messages per second is that in total?
# 2. Pull sends 2.014 times as many messages as centralized. Why not exactly twice as many? (Hint: what happens to
#    crashed nodes?)
# 3. Increase the loss to 5 %: `hbsim.compare("same-crashes", nodes=200, changes={"network.loss": 0.05})`. Which
#    topology sends far more messages than before, and why?
