# %% [markdown]
# # 7. Checking published claims
#
# **Question.** Articles, books and documentation state how long failure detection takes, and how many messages it
# needs. *How many of these numbers follow from the rules in the same texts?*

# %%
import altair as alt
import pandas as pd

import hbsim
from lesson import HIGHLIGHT, SIMULATED, expect, reveal, titled

hbsim.about()

# %% [markdown]
# ## Predict
#
# Below are twelve published detection times. How many of them are within 5 % of the mean?

# %%
my_guess = None  # of twelve

# %% [markdown]
# ## Run: detection time
#
# Each row has a rule, its claimed detection time, and the result of a simulation.

# %%
claims = [
    # rule, claimed detection time in seconds, scenario, changes
    ("three misses, interval 5 s", 15.1, "first", {}),
    ("probe every 10 s, timeout 3 s, three in a row", 33.0, "pull", {}),
    ("Kubernetes node, grace period 40 s", 40.0, "kubernetes-node-40s", {}),
    ("Kubernetes node, grace period 50 s (since 1.32)", 50.0, "kubernetes-node", {}),
    ("etcd lease of 10 s", 10.0, "etcd-lease", {}),
    ("ZooKeeper session of 30 s", 30.0, "zookeeper-session", {}),
    ("Elasticsearch, three checks of 10 s", 30.0, "elasticsearch", {}),
    ("HAProxy, three checks every 2 s", 6.0, "haproxy", {}),
    ("Kafka broker (KRaft), 9 s", 9.0, "kafka-broker-kraft", {}),
    ("HDFS DataNode, 10 min 30 s", 630.0, "hdfs-datanode", {}),
    ("Eureka instance, 90 s", 90.0, "eureka", {}),
    ("Cassandra, phi = 10 after 3 s", 3.0, "cassandra", {"cluster.nodes": 3, "detector.threshold": 10}),
]
rows = []
for rule, claimed, scenario, changes in claims:
    mean = hbsim.run(scenario, changes).value("detection_s_mean")
    theory = hbsim.explain(scenario, changes).query("topic == 'detection of a crash'").set_index("claim").value
    rows.append({"rule": rule, "claimed": claimed, "min": theory.get("at the earliest"), "mean": mean, "max": theory.get("at the latest")})
times = pd.DataFrame(rows)
correct = (abs(times["mean"] / times.claimed - 1) <= 0.05).sum()
reveal(my_guess, correct, "of twelve")
times.round(1)

# %%
base = alt.Chart(times).transform_calculate(low="datum.min / datum.claimed", high="datum.max / datum.claimed", ratio="datum.mean / datum.claimed")
rules = alt.Y("rule:N", sort=None, title=None, axis=alt.Axis(labelLimit=400))
ratio = alt.X("ratio:Q", title="detection time / claimed time", scale=alt.Scale(type="log", domain=[0.6, 9], nice=False), axis=alt.Axis(values=[0.6, 0.8, 1, 1.5, 2, 3, 5, 8], format="~g"))
ranges = base.mark_rule(color=SIMULATED, strokeWidth=8, opacity=0.4).encode(rules, x="low:Q", x2="high:Q")
means = base.mark_point(color=SIMULATED, size=110).encode(rules, ratio)
claimed = alt.Chart(pd.DataFrame([{"x": 1}])).mark_rule(color=HIGHLIGHT, strokeWidth=2.5).encode(x="x:Q")
titled(ranges + claimed + means, "Claimed detection times are rarely the mean",
       "Line: claimed time. Points: simulated mean. Bars: minimum to maximum in theory, if known", height=330, width=430)

# %%
by = times.set_index("rule")["mean"]
expect(correct, about=1, within=0)
expect(len(times), about=12, within=0)
expect(by["three misses, interval 5 s"], about=12.6, within=0.15)
expect(by["Kubernetes node, grace period 40 s"], about=37.4, within=0.4)
expect(by["Kubernetes node, grace period 50 s (since 1.32)"], about=47.4, within=0.4)
expect(by["etcd lease of 10 s"], about=8.5, within=0.1)
expect(by["Elasticsearch, three checks of 10 s"], about=32.5, within=0.1)
expect(by["HDFS DataNode, 10 min 30 s"] / 60, about=13, within=0.3)
expect(630 / 60, about=10.5)
expect(by["Eureka instance, 90 s"], about=191, within=6)
expect(by["Cassandra, phi = 10 after 3 s"], about=23, within=0.3)

# %% [markdown]
# Most errors have one of four reasons:
#
# - **The last heartbeat was before the crash:** 12.6 s instead of 15.1 s, 37.4 s instead of 40 s, 47.4 s instead of
#   50 s, 8.5 s instead of 10 s. These claims are correct as maximum values.
# - **Periodic checks add time.** HDFS checks every five minutes: 13 minutes instead of 10.5. Eureka checks once a
#   minute, and also adds the lease duration twice: 191 s instead of 90 s.
# - **There is a delay between checks.** For Elasticsearch it is one second: 32.5 s in total.
# - **A threshold is not a duration.** Cassandra reaches phi = 10 after 23 s, not 3 s.
#
# ## Number of messages
#
# `hbsim explain` calculates these numbers without a simulation.

# %%
def messages(scenario, changes):
    claims = hbsim.explain(scenario, changes)
    return claims[claims.metric == "messages_per_s"].value.iloc[0]

traffic = pd.DataFrame([
    ("1000 nodes, every 0.5 s, one monitor, \"in and out\"", 2000, messages("pull", {"cluster.nodes": 1000, "topology.interval": "500ms", "topology.probe_timeout": "400ms"})),
    ("100 nodes, every 0.1 s, one monitor", 10_000, messages("first", {"cluster.nodes": 100, "topology.interval": "100ms"})),
    ("100 nodes, every 0.1 s, all to all", 10_000, messages("peers", {"cluster.nodes": 100, "topology.observers": "all", "topology.interval": "100ms"})),
    ("500 nodes, every 2 s, all to all", 250_000, messages("peers", {"cluster.nodes": 500, "topology.observers": "all", "topology.interval": "2s"})),
    ("500 nodes, every 2 s, three regions", 153, messages("three-regions", {})),
], columns=["rule", "claimed", "calculated"])
traffic.round(1)

# %%
pairs = traffic.melt(id_vars="rule", var_name="source", value_name="messages")
rules = alt.Y("rule:N", sort=None, title=None, axis=alt.Axis(labelLimit=420))
rate = alt.X("messages:Q", title="messages per second", scale=alt.Scale(type="log", domain=[80, 400_000], nice=False), axis=alt.Axis(tickCount=4))
lines = alt.Chart(traffic).mark_rule(color="#999999").encode(rules, alt.X("claimed:Q"), alt.X2("calculated:Q"))
points = alt.Chart(pairs).mark_point(size=130).encode(rules, rate, alt.Color("source:N", title=None, sort=["calculated", "claimed"]), alt.Shape("source:N", legend=None, sort=["calculated", "claimed"]))
titled(lines + points, "Claims are too high or too low by a factor of up to ten", "Consider the number of receivers, and whether they reply", height=200, width=400)

# %%
expect(traffic.calculated[0], about=4000, within=0)
expect(traffic.calculated[1], about=1000, within=0)
expect(traffic.calculated[2], about=99_000, within=0)
expect(traffic.calculated[3], about=124_750, within=0)
expect(traffic.calculated[4], about=250, within=2)

# %% [markdown]
# - With probes and replies, 1000 nodes cause 4000 messages per second, not 2000.
# - 10,000 messages per second match neither one monitor (1000) nor all to all (99,000).
# - The three regions cause about 250 messages per second, not 153.
#
# ## False positives

# %%
def false_positives(scenario, changes=None):
    return hbsim.run(scenario, changes).value("false_positives_per_node_day")

independent = false_positives("bursts", {"network": {"loss": 0.0323}})
outages = {"network.loss": 0, "faults": [{"kind": "partition", "isolate": "each", "mtbf": "5m", "for": "2.1s"}]}
rates = pd.DataFrame([
    ("a timeout of three intervals tolerates two losses", false_positives("ties", {"detector.timeout": "3.1s"}), false_positives("ties")),
    ("the average loss is all that matters", independent, false_positives("bursts")),
    ("median and p99 of the latency are all that matters", false_positives("heavy-tail", {"network.latency": {"kind": "log-normal", "median": "50ms", "p99": "200ms"}}), false_positives("heavy-tail")),
    ("TCP is better, since it loses nothing (outages of 2.1 s)", false_positives("tcp", outages | {"network.transport": "udp"}), false_positives("tcp", outages)),
    ("phi = 8: one false positive in 100 million heartbeats", 86_400e-8, false_positives("phi-learns")),
], columns=["claim", "if it were true", "simulated"])
rates["factor"] = rates["simulated"] / rates["if it were true"]
rates.round({"if it were true": 4, "simulated": 1, "factor": 1})

# %%
claims = alt.Y("claim:N", sort=None, title=None, axis=alt.Axis(labelLimit=420))
factor = alt.X("factor:Q", title="false positives, compared with the claim", scale=alt.Scale(type="log", domain=[0.9, 5e6], nice=False), axis=alt.Axis(values=[1, 10, 100, 1000, 10_000, 100_000, 1_000_000], format="~s"))
stems = alt.Chart(rates.assign(one=1)).mark_rule(color=SIMULATED).encode(claims, x="one:Q", x2="factor:Q")
points = alt.Chart(rates).mark_point(color=SIMULATED, size=130).encode(claims, factor)
labels = alt.Chart(rates).mark_text(align="left", dx=12, fontSize=13).encode(claims, x="factor:Q", text=alt.Text("factor:Q", format=",.2~r"))
titled(stems + points + labels, "False positives are underestimated most", "Simulated rates, divided by the rates for which the claims would be true", height=200, width=400)

# %%
expect(rates.factor[0], about=5.5, within=0.5)
expect(rates.factor[1], about=150, within=40)
expect(rates.factor[2], about=22, within=8)
expect(rates.factor[3], about=4.3, within=0.7)
expect(rates.factor[4], between=(1e6, 3e6))

# %% [markdown]
# - With a timeout of exactly three intervals, jitter causes 5.5 times as many false positives (notebook 2).
# - Bursts cause about 150 times as many as independent losses (notebook 2).
# - With the same median and 99th percentile, the heavier tail causes about 22 times as many.
# - TCP hides single losses, but doubles its wait during an outage. With outages of 2.1 s, there
#   are four times as many false positives as with UDP.
# - Phi is a probability only if the gaps follow the assumed distribution (notebook 4).
#
# ## Real systems
#
# These detection times are calculated for the default settings of real systems.

# %%
systems = hbsim.systems().dropna(subset=["detection_s_best", "detection_s_worst", "detection_s_mean", "silence_s_max"])
systems = systems[systems.detection_s_best > 0].sort_values("detection_s_mean")
base = alt.Chart(systems)
names = alt.Y("scenario:N", sort=None, title=None, axis=alt.Axis(labelLimit=220))
ranges = base.mark_rule(color=SIMULATED, strokeWidth=7, opacity=0.45).encode(names, alt.X("detection_s_best:Q", title="detection time (s)", scale=alt.Scale(type="log", domain=[0.4, 1200], nice=False, clamp=True), axis=alt.Axis(format="~g", tickCount=5)), alt.X2("detection_s_worst:Q"))
means = base.mark_point(color=SIMULATED, size=60).encode(names, x="detection_s_mean:Q")
timeouts = base.mark_tick(color=HIGHLIGHT, thickness=2.5, size=13).encode(names, x="silence_s_max:Q")
titled(ranges + means + timeouts, "Detection takes from 0.8 s to 15 minutes", "Bars: minimum to maximum. Points: mean. Red: the timeout, which is rarely the mean", height=15 * len(systems), width=430)

# %%
expect(systems.detection_s_mean.min(), about=0.77, within=0.02)
expect(systems.detection_s_mean.max() / 60, between=(12, 15))

# %% [markdown]
# ## Remember
#
# - For each number, ask: is it a minimum, a mean or a maximum? When does the time start? Who has detected the crash?
# - Check claims with a simulation. It takes a minute.
#
# ## Exercises
#
# 1. A text says: "Docker Swarm sends a heartbeat every 5 s and tolerates three misses, so a dead worker is detected
#    after 15 s." Check this with `docker-swarm`.
# 2. "Restarting faster improves everything." In `restarting-nodes`, crashed nodes restart after 20 s on average. What
#    share of the crashes is never detected?
# 3. Choose a text and find a number in it. Write its rule as a scenario (`hbsim new my.toml`), and tell the author the
#    result.
