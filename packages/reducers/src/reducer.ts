import type { GrowingBuffer } from "@mqb/sdk/unstable";
import type { FieldReader } from "./field-reader.ts";

/** How the states of one entry are computed, serialized and stored. */
export interface Reducer<State = unknown> {
  /** The result depends on time. */
  readonly timed: boolean;
  /** Why the last `update` or `writeResult` failed. Never contains message values. */
  readonly reason: string;
  /** The last message was older than the newest of its key. */
  readonly late: boolean;
  /**
   * Returns the state after the current message, or undefined on failure. `before` is undefined for a new key, and is
   * not modified.
   */
  update(reader: FieldReader, before: State | undefined, time: number): State | undefined;
  /** Writes a state's result as JSON, decayed to `time`. Returns false on failure. */
  writeResult(reader: FieldReader, state: State, time: number | undefined, out: GrowingBuffer): boolean;
  /** Throws a `config` error for anything that `save` does not produce. */
  load(json: Uint8Array): State;
  save(state: State): string;
}
