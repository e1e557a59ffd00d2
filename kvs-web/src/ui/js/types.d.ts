/** How a run starts: the attributes of a `<kvs-zoo>` element. */
export interface Start {
  /** The whole zoo with its type bar, opened with the story of this store. It takes the place of `store`. */
  preset?: string;
  /** A store of the zoo, such as "replicated", or the path of a file, such as "mine.rs". */
  store?: string;
  /** The texts of the files that the store or the schedule names, by their paths: see `namedFiles`. */
  files?: Record<string, string>;
  /** The options that differ from their defaults: "replicas=5 loss=10%". */
  options?: string;
  seed?: number | string;
  /** The text of a schedule. It plays as a scene once it is mounted. Until then, it is at the end of its first part. */
  schedule?: string;
  /** A run, as returned by `link`, or a whole link to one. It replaces the options above. */
  run?: string;
  /** A second store that gets the same requests and faults: "raft replicas=5", or only options, for the same store. */
  versus?: string;
  /** The figure that is a second picture of a scene, or else takes the place of the stage, such as "logs" or "time". */
  figure?: string;
  /** Whether the code that has just run is shown below the picture. */
  code?: boolean;
  /** The instant shown first: "1.5s" or "end". If it is set, a schedule is shown as a plain run, not as a scene. */
  at?: string;
  /** The playback speed: "1/10", "2". */
  speed?: string | number;
  autoplay?: boolean;
}

/** A mistake in a scene, or in a file that it names. Lines and columns count from 1. */
export interface Mistake {
  /** The path of the file, as the scene names it; null for the scene itself. */
  file: string | null;
  line: number;
  column: number;
  message: string;
}

export interface State {
  store: string;
  seed: string;
  /** The current time, in milliseconds. */
  now: number;
  nodes: Node[];
  messages: Message[];
  /** Links that are cut, one direction each: ["Berlin", "Tokyo"]. */
  cuts: [string, string][];
}

export interface Node {
  name: string;
  isServer: boolean;
  isUp: boolean;
  isPaused: boolean;
  /** Its complete state as text, as the inspector shows it. */
  state: Part;
}

/** A part of a state: its name, its value as text, and its own parts. */
export interface Part {
  label: string;
  value: string;
  children: Part[];
}

export interface Message {
  id: string;
  kind: string;
  from: string;
  to: string;
  says: string;
  where: "travelling" | "held" | "parked";
  /** When it arrives, in milliseconds. Null unless it is travelling. */
  due: number | null;
}

export interface Judgment {
  /** The name of the guarantee, such as "linearizable". */
  guarantee: string;
  isClaimed: boolean;
  /** The faults in this run after which the store no longer claims the guarantee. */
  endedBy: string[];
  verdict: "holds" | "broken" | "undecided";
  /** Whether the store breaks a guarantee that it claims. */
  isBreach: boolean;
  why: string | null;
  /** The operations that prove the violation, as indices into `history()`. */
  operations: number[];
}

export interface Entry {
  time: number;
  words: string;
}

export interface Operation {
  /** How many operations were called before it. */
  number: number;
  client: string;
  operation: string;
  called: number;
  /** When the client got the reply or gave up; null while the operation is pending. */
  ended: number | null;
  outcome: string | null;
}

export interface Change {
  /** The current time, in milliseconds. */
  now: number;
  /** The current time moved. */
  time: boolean;
  /** Playing began or stopped, or the speed changed. */
  playback: boolean;
  /** The recorded inputs changed. */
  recording: boolean;
  /** Another run was loaded. */
  run: boolean;
  /** A guarantee broke, and the run has paused there. */
  broken: boolean;
  isPlaying: boolean;
  /** The trace entries since the last change. Empty if the current time did not move forward. */
  happened: Entry[];
}
