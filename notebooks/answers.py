# %% [markdown]
# # Answers to the exercises

# %%
import math
from statistics import NormalDist

import hbsim
from lesson import expect

hbsim.about()

# %% [markdown]
# ## 1. Interval and timeout
#
# 1. $15 + 0.1 - 0.5 = 14.6$ s. This is longer than with a heartbeat every 5 s.
# 2. $3\eta + 0.1 - \eta/2 = 10$ gives $\eta = 9.9 / 2.5 = 3.96$ s.
# 3. With a latency near zero, the minimum is $40 - 10 = 30$ s, the mean $40 - 5 + 5 = 40$ s and the maximum $40 + 10 =
#    50$ s.

# %%
expect(hbsim.run("first", {"topology.interval": "1s", "detector.misses": 15}, nodes=200).value("detection_s_mean"), about=14.6, within=0.05)
expect(hbsim.run("first", {"topology.interval": "3.96s"}).value("detection_s_mean"), about=10.0, within=0.1)
scan = hbsim.run("scan", {"detector.check": {"every": "10s"}})
expect(scan.value("detection_s_mean"), about=40, within=1)
expect(scan.value("detection_s_max"), between=(48, 50.1))

# %% [markdown]
# ## 2. Packet loss, jitter, bursts
#
# 1. $0.9 \times 0.1^3$ instead of $0.95 \times 0.05^3$: by a factor of 7.6, to 77.8 a day.
# 2. Four. $86400 \times 0.9 \times 0.1^k < 1$ needs $k = 5$ (0.78 a day), so the timeout must be slightly more than
#    5 s.
# 3. By a factor of about 22: 48 a day, compared with 2.2 for the log-normal distribution.

# %%
expect(0.9 * 0.1**3 / (0.95 * 0.05**3), about=7.6, within=0.05)
expect(0.9 * 0.1**3 * 86_400, about=77.8, within=0.1)
expect(hbsim.run("lossy-network", {"network.loss": 0.1}).value("false_positives_per_node_day"), about=77.8, within=4)
expect(0.9 * 0.1**5 * 86_400, about=0.78, within=0.01)
expect(hbsim.run("lossy-network", {"network.loss": 0.1, "detector.timeout": "5.5s"}).value("false_positives_per_node_day"), between=(0.4, 1.2))
pareto = hbsim.run("heavy-tail").value("false_positives_per_node_day")
log_normal = hbsim.run("heavy-tail", {"network.latency": {"kind": "log-normal", "median": "50ms", "p99": "200ms"}}).value("false_positives_per_node_day")
expect(pareto, about=48, within=4)
expect(log_normal, about=2.2, within=0.7)
expect(pareto / log_normal, about=22, within=8)

# %% [markdown]
# ## 3. Topologies
#
# 1. $500/2 + 10/5 = 252$ messages per second.
# 2. Crashed nodes send no heartbeats, but are still probed. This applies to five of 200 nodes for half of the time.
# 3. SWIM: 1.93 times as many. After a lost ping it sends indirect probes, and each suspicion is spread and refuted.

# %%
regions = {f"r{number}": 50 for number in range(10)}
hierarchy = hbsim.explain("three-regions", {"cluster": {"regions": regions}})
expect(hierarchy[hierarchy.metric == "messages_per_s"].value.iloc[0], about=252, within=2)
low_loss = hbsim.compare("same-crashes", nodes=200).summary.set_index("scenario").messages_per_s
high_loss = hbsim.compare("same-crashes", nodes=200, changes={"network.loss": 0.05}).summary.set_index("scenario").messages_per_s
expect(low_loss["pull"] / low_loss["centralized"], about=2.014, within=0.003)
expect(high_loss["swim"] / low_loss["swim"], about=1.93, within=0.1)
expect(high_loss["gossip"] / low_loss["gossip"], about=1, within=0.001)

# %% [markdown]
# ## 4. Phi
#
# 1. $3 / \ln 10 = 1.3$. It is 10 after $10 \ln 10 = 23.03$ s.
# 2. 250 ms is five standard deviations above the mean: $\varphi = 6.54$.
# 3. Fewer than 90 remain, because a single loss no longer causes a false positive. Two losses in a row cause 34 ($0.98
#    \times 0.02^2$ of the heartbeats), and late heartbeats the others.

# %%
expect(3 / math.log(10), about=1.3, within=0.005)
expect(10 * math.log(10), about=23.03, within=0.005)
expect((250 - 200) / 10, about=5)
expect(-math.log10(NormalDist().cdf(-5)), about=6.54, within=0.005)
with_pause = hbsim.run("phi-learns", {"detector.acceptable_pause": "1s"}).value("false_positives_per_node_day")
expect(0.98 * 0.02**2 * 86_400, about=34, within=0.2)
expect(with_pause, between=(20, 90))

# %% [markdown]
# ## 5. Pauses and partitions
#
# 1. By $e^{3}$, a factor of 20: from 41 to about 2 a day.
# 2. Sending one at once. Otherwise the silence continues until the next regular heartbeat, and there are 67 false
#    positives a day instead of 41.
# 3. The partition blocks exactly three heartbeats, so the silence is 4 s, longer than 3.5 s. All 12 pairs across the
#    partition have a wrong opinion for about half a second.

# %%
expect(math.e**3, about=20, within=0.1)
expect(hbsim.run("gc-pauses", {"detector.timeout": "5.5s"}).value("false_positives_per_node_day"), about=2, within=0.7)
expect(hbsim.run("gc-pauses", {"topology.catch_up": "none"}).value("false_positives_per_node_day"), about=67, within=4)
short = hbsim.run("split-brain", {"faults.0.for": "3s"})
expect(short.value("wrong_opinions") / short.value("replications"), about=12, within=0.2)
expect(short.value("wrong_opinion_s_mean"), about=0.5, within=0.05)

# %% [markdown]
# ## 6. Choosing a timeout
#
# 1. Eight losses in a row within 9.9 s need an interval of 1.23 s. This gives 0.19 false positives a year; seven losses
#    give 3.3.
# 2. There are ten times as many messages and false positives. With 1.4 s and 9.9 s, 0.64 false positives a week still
#    meet the goal.
# 3. Twice as many: seven heartbeats within 4.9 s need an interval of 0.7 s. False positives double to 0.13 a week.

# %%
def per_week(interval, losses, nodes=200, loss=0.05):
    return nodes * (1 - loss) * loss**losses / interval * 604_800

expect(per_week(9.9 / 8, 8) * 52, about=0.19, within=0.01)
expect(per_week(1.4, 7) * 52, about=3.3, within=0.1)
expect(9.9 / 8, about=1.23, within=0.01)
expect(per_week(1.4, 7, nodes=2000), about=0.64, within=0.01)
expect(per_week(0.7, 7), about=0.13, within=0.005)
fast = hbsim.run("lossy-network", {"topology.interval": "0.69s", "detector.timeout": "4.9s"})
expect(fast.value("detection_s_p99"), between=(4.8, 5.0))

# %% [markdown]
# ## 7. Published claims
#
# 1. It takes 9 to 16.5 s, and 12.5 s on average. Swarm varies the intervals slightly, and the last heartbeat is before
#    the crash.
# 2. About half. The monitor needs 12.6 s to detect a crash, and many nodes have restarted by then.

# %%
swarm = hbsim.run("docker-swarm")
expect(swarm.value("detection_s_mean"), about=12.5, within=0.2)
expect(swarm.value("detection_s_max"), between=(15, 16.5))
restarts = hbsim.run("restarting-nodes")
expect(restarts.value("missed") / restarts.value("crashes"), about=0.47, within=0.06)
