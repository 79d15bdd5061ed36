// The lessons. Each is a built-in scenario and a text. tests/learn.spec.ts checks their numbers.

import type { Control, Slider } from "../parts/controls";
import type { View } from "../picture/picture";

export interface Task {
  text: string;
  /** It ticks itself off when the settings or the results of the run match this. */
  doneBy: RegExp;
}

/** One picture of a lesson. */
export interface Stage {
  name?: string;
  scenario: string;
  /** Makes the scenario small enough to be watched. */
  small: string[];
  /** The settings at the start, which the visitor can change. */
  start?: string[];
  controls: Control[];
  view: View;
  tasks: Task[];
  /** The chart next to the explanation. By default, it is that of the report. */
  chart?: "your-point" | "pauses" | "failed-requests";
}

export interface Lesson {
  title: string;
  question: string;
  /** The answers to choose from, and the position of the right one. The first lesson is a game instead. */
  guess?: { options: string[]; right: number };
  stages: [Stage, ...Stage[]];
  explanation: string;
}

const seconds = (label: string, key: string, min: number, max: number, step: number): Slider => ({
  label,
  key,
  min,
  max,
  step,
  unit: "s",
});
const count = (label: string, key: string, min: number, max: number, step = 1): Slider => ({
  label,
  key,
  min,
  max,
  step,
  unit: "",
});
const timeout = (min: number, max: number, step: number) => seconds("timeout", "detector.timeout", min, max, step);
const LOSS: Slider = { label: "packet loss", key: "network.loss", min: 0, max: 30, step: 1, unit: "%" };

const SIX_NODES = ["cluster.nodes=6", "warmup=0s"];

export const LESSONS: [Lesson, ...Lesson[]] = [
  {
    title: "Dead, or only slow?",
    question:
      "You are the monitor. Six nodes send you a heartbeat every second. Declare a node dead as soon as you are sure.",
    stages: [
      {
        scenario: "game",
        small: [],
        controls: [timeout(1.5, 12, 0.5), seconds("interval", "topology.interval", 0.2, 2, 0.2), LOSS],
        view: { span: 60, scale: 12, start: 60 },
        tasks: [{ text: "Drag the timeout until no living node is declared dead.", doneBy: /no false positives/ }],
        chart: "your-point",
      },
    ],
    explanation:
      "A crash, a pause and a partition look the same: no heartbeat. Even a careful observer can only choose how long to wait. " +
      "A timeout of 1.5 s finds the crashes after 0.8 s, and is wrong 11 times. Such a mistake is called a false positive. " +
      "A timeout of 12 s is never wrong in this minute, but needs 11.3 s.",
  },
  {
    title: "Interval and timeout",
    question:
      "A heartbeat comes every 5 s and travels for 0.1 s. Three missed ones mean dead. How long does detection take on average?",
    guess: { options: ["10.1 s", "12.6 s", "15.1 s"], right: 1 },
    stages: [
      {
        scenario: "first",
        small: [...SIX_NODES, "duration=90s", "faults.0.nodes=n2"],
        start: ["faults.0.at=22s"],
        controls: [
          seconds("crash at", "faults.0.at", 15, 30, 0.1),
          seconds("interval", "topology.interval", 1, 8, 0.5),
          count("misses", "detector.misses", 1, 4),
        ],
        view: { span: 50, scale: 24, start: 50 },
        tasks: [
          {
            text: "Move the slider “crash at” from one heartbeat to the next, and watch the detection time.",
            doneBy: /faults.0.at=(?!22s)/,
          },
        ],
      },
    ],
    explanation:
      "The monitor counts from the last heartbeat, not from the crash. A crash just after a heartbeat takes 15.1 s. " +
      "A crash just before the next one takes 10.1 s. Crashes fall anywhere in between, so the mean is 12.6 s. " +
      "The formula interval × misses + latency gives the maximum.",
  },
  {
    title: "Pause or crash",
    question: "Garbage collection pauses each node now and then, and healthy nodes are declared dead. What helps most?",
    guess: { options: ["More heartbeats", "A longer timeout", "A faster network"], right: 1 },
    stages: [
      {
        scenario: "gc-pauses",
        small: [...SIX_NODES, "duration=4m", "faults.0.mtbf=40s"],
        controls: [timeout(1.5, 8, 0.5), seconds("interval", "topology.interval", 0.1, 1, 0.1)],
        view: { span: 24, scale: 6, start: 30 },
        tasks: [
          { text: "Select a node and pause it.", doneBy: /"pause",nodes="n/ },
          { text: "Crash another.", doneBy: /"crash",nodes="n/ },
          { text: "Raise the timeout.", doneBy: /detector.timeout=[3-8]/ },
          { text: "Pause the monitor.", doneBy: /"pause",nodes="m0"/ },
        ],
        chart: "pauses",
      },
    ],
    explanation:
      "The ramps of a pause and of a crash are equal. A paused node sends nothing, however short its interval is. " +
      "The timeout must outlast the pause. With 2.5 s, each node is declared dead 41 times a day. With 5.5 s, it is 1.8 times. " +
      "A paused monitor is worse: when it resumes, all nodes look dead.",
  },
  {
    title: "Partition",
    question: "The network splits five nodes into three and two. Who is declared dead?",
    guess: { options: ["The two", "Nobody", "Each side, by the other"], right: 2 },
    stages: [
      {
        name: "Split brain",
        scenario: "split-brain",
        small: ["duration=90s", "faults.0.at=10s", "faults.0.for=20s"],
        controls: [timeout(1.5, 10, 0.5), { label: "Quorum of three", setting: "topology.quorum=3" }],
        view: { span: 24, scale: 10, start: 24 },
        tasks: [
          { text: "Select n4 to look from the other side. Then switch on the quorum.", doneBy: /topology.quorum/ },
        ],
      },
      {
        name: "Two leaders",
        scenario: "isolated-leader",
        small: ["duration=30s", "faults.0.at=5s"],
        controls: [{ label: "A leader steps down without a majority", setting: "topology.check_quorum=true" }],
        view: { span: 12, scale: 1, start: 12 },
        tasks: [{ text: "Count the leaders. Then let the old one step down.", doneBy: /topology.check_quorum/ }],
      },
      {
        name: "Fencing",
        scenario: "fencing",
        small: [],
        start: ['actions={fail_over={after="1s"}}'],
        controls: [
          {
            label: "Fencing: switch the old primary off first",
            setting: 'actions={fail_over={after="1s"}}',
            isInverse: true,
          },
        ],
        view: { span: 30, scale: 10, start: 80 },
        tasks: [
          {
            text: "A standby replaces the database n0, which still accepts writes. Switch on fencing.",
            doneBy: /^(?!.*actions=)/s,
          },
        ],
      },
    ],
    explanation:
      "Each side sees the other fall silent, and both act. Only a timeout longer than the partition prevents that. " +
      "With a quorum, only the majority may decide. A leader that is cut off still leads: there are two for 9.85 of 10 s. " +
      "An old primary accepts 2750 conflicting writes, unless fencing switches it off. Then its clients get errors instead.",
  },
  {
    title: "Gossip",
    question:
      "Here, 100 nodes probe each other and pass on what they learn. How much longer does detection take with twice the nodes?",
    guess: { options: ["A little longer", "Twice as long", "Four times as long"], right: 0 },
    stages: [
      {
        scenario: "swim",
        small: ["faults.0.at=5s"],
        controls: [count("nodes", "cluster.nodes", 20, 400, 20), count("fanout", "topology.gossip_fanout", 1, 6), LOSS],
        view: { span: 12, scale: 1, start: 14.3, speed: 0.1 },
        tasks: [
          { text: "Play, and watch the news spread. Then double the nodes.", doneBy: /cluster.nodes=[2-4]\d\d/ },
          { text: "Lower the fanout.", doneBy: /topology.gossip_fanout=[12]/ },
          { text: "Add packet loss.", doneBy: /network.loss=0\./ },
        ],
      },
    ],
    explanation:
      "The first verdict takes 10 s, because a suspected node gets time to object. Then the news reaches all others in 0.4 s. " +
      "Each node that knows tells a few more, so twice the nodes need only about one more round. " +
      "The time to object also grows slowly. Each node sends about as much as before.",
  },
  {
    title: "A timeout that learns",
    question:
      "The phi detector learns the gaps between heartbeats. Its threshold of 8 promises one mistake in 100 million. How many does it make with 2 % packet loss?",
    guess: { options: ["One in 100 million heartbeats", "One in 100,000", "One in 60"], right: 2 },
    stages: [
      {
        scenario: "phi-learns",
        small: [...SIX_NODES, "duration=4m", "faults=[]"],
        start: ["network.loss=0"],
        controls: [
          seconds("jitter (p99)", "network.latency.p99", 0.02, 1.5, 0.02),
          LOSS,
          count("threshold", "detector.threshold", 1, 16),
        ],
        view: { span: 40, scale: 4, start: 120 },
        tasks: [
          { text: "Add jitter, and watch the dashed line move.", doneBy: /network.latency.p99/ },
          { text: "Add packet loss.", doneBy: /network.loss=0\./ },
        ],
      },
    ],
    explanation:
      "The dashed line is now learned. The promise only holds if the gaps follow a normal distribution. " +
      "A lost heartbeat doubles a gap, which that distribution almost rules out. " +
      "With 2 % packet loss, each node is declared dead 64 times an hour.",
  },
  {
    title: "What clients see",
    question:
      "Requests to a crashed node fail until it is declared dead. Then it is restarted, which takes 20 s. Which timeout loses the fewest requests?",
    guess: { options: ["The shortest", "One in between", "The longest"], right: 1 },
    stages: [
      {
        scenario: "failed-requests",
        small: [
          ...SIX_NODES,
          "duration=3m",
          'faults.0={kind="crash",nodes="n2",at="25s",for="10m"}',
          'faults.1={kind="pause",nodes="each",mtbf="1m",for={kind="log-normal",median="2s",p99="10s"}}',
        ],
        start: ["detector.timeout=2s"],
        controls: [timeout(2, 60, 1)],
        view: { span: 90, scale: 30, start: 90 },
        tasks: [
          {
            text: "Drag the timeout to the fewest failed requests per month.",
            doneBy: /detector.timeout=([89]|1\d|20)s/,
          },
        ],
        chart: "failed-requests",
      },
    ],
    explanation:
      "Now both mistakes have the same unit. A short timeout restarts nodes that were only paused. " +
      "A long one sends requests to crashed nodes. Their sum is lowest near 12 s. " +
      "The best timeout depends on your pauses, your crashes, and the cost of a restart.",
  },
];
