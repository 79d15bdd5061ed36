// The JSON that the engine reads and writes. The Rust types of the same names describe each field.

export interface InputFile {
  name: string;
  text: string;
}

export interface Assignment {
  key: string;
  value: string;
}

export type Conditions = { built_in: string } | { file: InputFile } | { measured: { text: string } };

export interface ScenarioInput {
  name: string;
  text: string;
  set: Assignment[];
  conditions?: Conditions | null;
  nodes?: number | null;
  seed?: number | null;
  replications?: number | null;
}

export interface Goals {
  detect?: string;
  survive?: string;
}

export type Request =
  | "list_built_in"
  | { describe: { scenario: ScenarioInput; axes?: Assignment[] } }
  | { replay: { scenario: ScenarioInput; window?: number[] } }
  | { run: { scenario: ScenarioInput } }
  | { sweep: { scenario: ScenarioInput; axes?: Assignment[] } }
  | { tune: { scenario: ScenarioInput } & Goals }
  | { why: { scenario: ScenarioInput; wrong_opinion: number } };

export interface Logs {
  ping: InputFile[];
  gc: InputFile[];
  base?: Conditions;
}

export interface Failure {
  message: string;
  diagnostics: { reason: string; help: string | null; source: string | null; range: ByteRange | null }[];
}

export interface ByteRange {
  start: number;
  end: number;
}

export interface Chart {
  title: string;
  summary: string;
  drawing: { kind: string } & Record<string, unknown>;
}

/** A chart as SVG: for the page, and to download. */
export interface Picture {
  element: string;
  file: string;
}

export interface Table {
  columns: { name: string; is_numeric: boolean }[];
  rows: string[][];
}

export type Block =
  | { kind: "paragraph" | "note" | "code" | "lines"; content: string }
  | { kind: "facts"; content: [string, string][] }
  | { kind: "next-step"; content: { text: string; scenario: string | null } }
  | { kind: "table"; content: Table }
  | { kind: "chart"; content: Chart };

export interface Report {
  title: string;
  grade: Block[];
  answer: string;
  setup: string;
  overview: Block[];
  details: { blocks: Block[] }[];
  digest: string | null;
  command: string;
  warnings: string[];
  remarks: { text: string; is_important: boolean; is_in_text: boolean }[];
}

/** A report, and the content of `--format json`. */
export interface Answer<Data = unknown> {
  report: Report;
  data: Data;
  html: string | null;
  csv: string | null;
  markdown: string | null;
}

/** What the engine can be asked. */
export type Call =
  | { answer: Request }
  | { answer_with_files: Request }
  | { built_in: string }
  | { measure: Logs }
  | { draw: { chart: Chart; width: number; frame_height?: number; id: string } };

/** Has a request answered, in whatever way the engine runs. */
export type Ask = <Data>(request: Request) => Promise<Answer<Data>>;

export interface BuiltIn {
  name: string;
  kind: "scenario" | "sweep" | "system";
  heading: string;
  about: string;
}

export interface Parameter {
  name: string;
  role: "interval" | "timeout" | null;
  value: number;
  step: number;
  text: string;
}

export interface Case {
  name: string;
  /** Together with `sweep={}`, these changes give a scenario that is only this case. */
  set: Assignment[];
}

export interface Description {
  engine: number;
  about: string;
  notice: string;
  try: string;
  resolved: string;
  evidence: string;
  nodes: number;
  swept: string[];
  /** Its cases, if nothing else is swept. */
  cases: Case[];
  faults: number;
  messages: number;
  first_cell_messages: number;
  numbers: Record<string, number>;
  parameters: Parameter[];
}

export type Condition = "crashed" | "away" | "paused" | "partitioned" | "degraded" | "leader";

export interface Period {
  from: number;
  until: number;
}

export interface State extends Period {
  condition: Condition;
  by_action: boolean;
}

export interface Opinion extends Period {
  observer: string;
  dead: boolean;
  wrong: boolean;
}

export interface Verdict extends Period {
  wrong: boolean;
  /** The majority has only flickered, so this is no further false positive. */
  is_flicker?: boolean;
}

export interface Node {
  name: string;
  role: "member" | "monitor" | "coordinator" | "global";
  region?: string;
  is_detailed: boolean;
  states: State[];
  verdicts: Verdict[];
  opinions: Opinion[];
  waits?: number[];
}

export interface Message {
  from: string;
  to: string;
  kind: string;
  sent: number;
  at: number;
  is_lost: boolean;
}

export interface Routing {
  to_leader: boolean;
  has_standbys: boolean;
  follow_verdicts_after: number | null;
}

/** Results by the names of their columns. Those without a value are missing. */
export type Metrics = Partial<Record<string, number>>;

export interface Heartbeat {
  observer: string;
  subject: string;
  at: number;
  deadline: number;
}

export interface WrongOpinion {
  number: number;
  observer: string;
  subject: string;
  at: number;
}

export interface Recording extends Period {
  seed: number;
  digest: string;
  is_whole_run: boolean;
  interval: number;
  metrics: Metrics;
  busiest_node: string | null;
  has_fixed_links: boolean;
  clients: Routing | null;
  members: number;
  nodes: Node[];
  message_share: number;
  messages: Message[];
  heartbeats: Heartbeat[];
  rumours: { from: string; to: string; subject: string; at: number }[];
  wrong_opinions: WrongOpinion[];
}

export interface Setting {
  set: string[];
  /** `offer` is a round goal that the detection time meets. */
  detection: { offer: number | null };
  misses: string[] | null;
}

export interface Tuning {
  recommendation: Setting | null;
  quick: Setting | null;
  tolerant: Setting | null;
}
