import type { Change, Run } from "./playground.js";

/** Loads and starts the program, once per page. Returns its module. */
export function playground(): Promise<typeof import("./playground.js")>;

/**
 * `<kvs-zoo src="scenes/stale_read.kvs">`. Each attribute has a property of the same name; setting it sets the
 * attribute.
 */
export class KvsZoo extends HTMLElement {
  /** The run; undefined until the element is loaded. */
  get run(): Run | undefined;
  /**
   * Sets the attribute `run`: a link to a run. It replaces the other attributes, except for `at`, `speed`, `autoplay`,
   * `theme` and `controls`.
   */
  set run(link: string | null | undefined);
  /** Shows the whole zoo with its type bar, and opens it with the story of this store. */
  preset: string | null;
  store: string | null;
  /** A second store to show beside the first, with its options: "raft replicas=5". */
  versus: string | null;
  options: string | null;
  seed: string | number | bigint | null;
  schedule: string | null;
  src: string | null;
  /** The texts of files by their paths, in JSON. Other files that the store or the schedule names are fetched. */
  files: string | null;
  at: string | null;
  speed: string | number | null;
  autoplay: boolean;
  figure: string | null;
  code: boolean;
  theme: string | null;
  controls: string | null;
  /** Loads the element now, wherever it is on the page. */
  load(): Promise<Run>;
  /** Repeats the run with other options, such as "replicas=5". Without any, starts the run of the attributes again. */
  tryOptions(options?: string): Promise<void>;
}

declare global {
  interface HTMLElementTagNameMap {
    "kvs-zoo": KvsZoo;
  }
  interface HTMLElementEventMap {
    "kvs-zoo:load": CustomEvent<void>;
    "kvs-zoo:change": CustomEvent<Change>;
    /** The reader has solved the scene, or has been shown the author's solution. */
    "kvs-zoo:solved": CustomEvent<"reader" | "author">;
    /** A longer search has refuted the code with which the reader had solved the scene. */
    "kvs-zoo:refuted": CustomEvent<void>;
    "kvs-zoo:error": CustomEvent<string>;
  }
}
