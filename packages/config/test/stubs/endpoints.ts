import type { Shape } from "./shape.ts";

/** An endpoint that has no package yet: what may be written, and what is known of its sides. */
export interface EndpointStub {
  /** The package that will bring it. */
  readonly from: string;
  readonly fields?: Shape;
  /** The whole of it, when it is no map of fields. */
  readonly type?: string;
  readonly aliases?: readonly string[];
  readonly sides: "in" | "out" | "both";
  /** Of the input: has a replayable position. */
  readonly positions?: true;
  /** Of both sides, unless a field of the output says so. */
  readonly replies?: true | string;
  readonly structural?: true;
  /** Marks of single fields, and facts of the whole. */
  readonly marks?: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
  readonly facts?: Readonly<Record<string, unknown>>;
}

export const ENDPOINTS: Readonly<Record<string, EndpointStub>> = {};
