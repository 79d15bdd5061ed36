# %% [markdown]
# # 5. Pauses and partitions
#
# **Question.** No message is lost or late. But garbage collection pauses each node every 5 minutes, for 1 s on average.
# The heartbeat interval is 1 s, the timeout 2.5 s. *How often is a healthy node declared dead?*

# %%
import math

import altair as alt
import pandas as pd

import hbsim
from lesson import HIGHLIGHT, SIMULATED, THEORY, curves, expect, reveal, titled

hbsim.about()

# %% [markdown]
# ## Predict
#
# Each node is paused about 287 times a day. How many of these pauses cause a false positive?

# %%
my_guess = None  # false positives per node and day

# %%
pauses = hbsim.run("gc-pauses")
rate = pauses.value("false_positives_per_node_day")
reveal(my_guess, rate, "false positives per node and day")

# %% [markdown]
# ## Why
#
# A node is declared dead if $U + X > T$, where $X$ is the length of the pause and $U$ the age of the last heartbeat
# when it begins. For exponential pauses with mean $g$, the probability is
#
# $$P = \frac{g}{\eta}\, e^{-T/g} \left(e^{\eta/g} - 1\right) = e^{-2.5}\,(e - 1) = 0.141$$

# %%
probability = math.exp(-2.5) * (math.e - 1)
pauses_per_day = 86_400 / (300 + 1)
expect(pauses_per_day, about=287, within=0.5)
expect(probability, about=0.141, within=0.001)
expect(probability * pauses_per_day, about=40.5, within=0.2)
expect(rate, about=41, within=2.5)

# %% [markdown]
# So 14 % of the pauses cause a false positive: 41 per node and day.
#
# Which timeout is long enough for which pauses?

# %%
grid = hbsim.sweep("pauses").summary.rename(columns={"faults_0_for_mean_s": "mean_s"})
grid = grid[grid.mean_s.isin([0.5, 1, 2, 4])].sort_values("mean_s", ascending=False)
grid["pause"] = grid.mean_s.map("pauses of {:g} s".format)
timeout = alt.X("timeout_s:Q", title="timeout (s)", scale=alt.Scale(domain=[1.5, 22]))
simulated = curves(grid, timeout, "false_positives_per_node_day", "pause",
                   {"title": "false positives per node and day", "scale": alt.Scale(type="log", domain=[0.01, 1000]), "axis": alt.Axis(tickCount=5)}, rare=True)
formula = [g * math.exp(-T / g) * (math.exp(1 / g) - 1) * 86_400 / (300 + g) for g, T in zip(grid.mean_s, grid.timeout_s)]
grid["theory"] = formula
theory = alt.Chart(grid[grid.theory > 0.01]).mark_line(color=THEORY, strokeDash=[2, 3], strokeWidth=1.5).encode(timeout, alt.Y("theory:Q"), detail="pause:N")
titled(theory + simulated, "Pauses twice as long need a timeout twice as long", "Pauses every 5 minutes on average, with exponential lengths. Dotted: theory", height=300)

# %%
by = grid.set_index(["mean_s", "timeout_s"]).false_positives_per_node_day
expect(by[1, 3], about=25, within=3)
expect(by[1, 5], about=2.75, within=0.9)
expect(by[2, 5], about=32, within=3)
expect(by[2, 5] / by[1, 5], between=(8, 16))

# %% [markdown]
# With a timeout of 5 s, pauses of 1 s cause 2.75 false positives per node and day, and pauses of 2 s about 32.
#
# ## The longest pause matters
#
# Real pauses are not exponential. The next simulation uses the log of a Java garbage collector, with 118 pauses and a
# mean of 18 ms.

# %%
log = hbsim.sweep("measured-pauses", {"detector.timeout": "0.6s,0.8s,1s,1.2s,1.4s,1.5s,1.6s,1.7s,2s"}).summary.assign(pauses="pauses from the log")
timeout = alt.X("timeout_s:Q", title="timeout (s), with a heartbeat interval of 0.5 s", scale=alt.Scale(domain=[0.5, 2.25], nice=False))
simulated = curves(log, timeout, "false_positives_per_node_day", "pauses", {"title": "false positives per node and day"}, rare=True)
limits = alt.Chart(pd.DataFrame([{"x": 1.18, "y": 101, "label": "longest pause: 1.18 s"}, {"x": 1.68, "y": 92, "label": "plus one interval"}]))
rules = limits.mark_rule(color=HIGHLIGHT, strokeDash=[4, 4]).encode(x="x:Q")
labels = limits.mark_text(color=HIGHLIGHT, align="left", dx=5, fontSize=13).encode(x="x:Q", y="y:Q", text="label:N")
titled(simulated + rules + labels, "One of 118 pauses causes all false positives", "A longer timeout helps only if it is longer than the longest pause")

# %%
by = log.set_index("timeout_s").false_positives_per_node_day
expect(by[1.0], about=82, within=5)
expect(by[0.6], about=by[1.0], within=5)
expect(by[1.7], about=0, within=0)
expect(0.5 + 1.18, about=1.68)

# %% [markdown]
# A timeout of 1 s causes 82 false positives per node and day, and 0.6 s hardly more. Above 1.68 s, the longest pause
# plus one interval, there are none.
#
# ## When the monitor is paused
#
# Now the *monitor* is paused for 2.5 s every ten minutes. 100 nodes send heartbeats every second, and the timeout is
# 3 s. How many nodes does the monitor declare dead when it resumes?

# %%
cases = {"default": {}, "process messages first": {"faults.0.on_resume": "messages"}, "local pause guard of 2 s": {"verdict.local_pause_guard": "2s"}}
monitor = pd.concat([hbsim.run("paused-monitor", changes).summary.assign(case=case) for case, changes in cases.items()])
columns = {"case": "case", "false_positives": "false positives", "false_positives_high": "upper limit", "detection_s_mean": "mean detection (s)", "detection_s_p99": "p99 (s)"}
monitor[list(columns)].round(2).rename(columns=columns)

# %%
expect(monitor.false_positives.iloc[0], about=5629, within=250)
expect(monitor.false_positives.iloc[1], about=0, within=0)
expect(monitor.false_positives.iloc[2], about=0, within=0)
expect(monitor.false_positives.iloc[0] / 20 / 6, about=47, within=2)  # 20 runs with 6 pauses each
expect(2.5 + 1, about=3.5)

# %% [markdown]
# About 47 each time. It checks its timers before it processes the waiting heartbeats, so the last ones that it knows
# are 2.5 to 3.5 s old. Processing messages first prevents this at no cost. The local pause guard delays the detection
# of some crashes.
#
# ## Partitions
#
# Five nodes watch one another. For one minute, a partition separates three from the other two. Which nodes are declared
# dead?

# %%
partition = pd.concat([
    hbsim.run("split-brain").summary.assign(rule="each node decides"),
    hbsim.run("split-brain", {"topology.quorum": 3}).summary.assign(rule="quorum of three"),
])
names = {"false_downtime_s": "false downtime (node-seconds)", "split_brain_s": "split brain (seconds)"}
downtime = partition.melt(id_vars=["rule", "replications"], value_vars=list(names), var_name="column", value_name="seconds")
downtime["per_run"] = downtime.seconds / downtime.replications
charts = []
for column, finding in zip(names, ["A quorum protects the majority", "and prevents split brain"]):
    base = alt.Chart(downtime[downtime.column == column]).encode(alt.Y("rule:N", title=None), alt.X("per_run:Q", title=names[column]))
    labels = base.mark_text(align="left", dx=5, fontSize=13).encode(text=alt.Text("per_run:Q", format=".0f"))
    charts.append(titled(base.mark_bar(color=SIMULATED) + labels, finding, "Mean of 40 partitions of 60 s", height=90, width=240))
alt.hconcat(*charts)

# %%
by = downtime.set_index(["rule", "column"]).per_run
expect(by["each node decides", "false_downtime_s"], about=288, within=3)
expect(by["each node decides", "split_brain_s"], about=57.6, within=0.5)
expect(by["quorum of three", "false_downtime_s"], about=115, within=2)
expect(by["quorum of three", "split_brain_s"], between=(0, 0.5))
expect(5 * 57.5, about=288, within=1)
expect(2 * 57.5, about=115, within=0.1)

# %% [markdown]
# If each node decides alone, all five are marked down for about 57.5 s each (288 s in total). With a quorum of three,
# only the minority of two is (115 s), and there is almost no split brain.
#
# ## Remember
#
# - The timeout must exceed the longest pause plus one heartbeat interval.
# - A monitor must notice its own pauses before it declares others dead.
# - A longer timeout does not solve partitions; a quorum does.
#
# ## Exercises
#
# 1. The timeout increases from 2.5 s to 5.5 s, with pauses of 1 s on average. By which factor do false positives
#    decrease? Calculate it, then run it.
# 2. After a pause, a node can send a heartbeat at once, or wait for the next regular one:
#    `{"topology.catch_up": "none"}`. Which is better for `gc-pauses`, and why?
# 3. The partition in `split-brain` lasts only 3 s (`{"faults.0.for": "3s"}`), and the timeout is 3.5 s. How many wrong
#    opinions are there, and how long do they last?
