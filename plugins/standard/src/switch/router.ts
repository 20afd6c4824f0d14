import type { ExpressionCompiler, MessageBatch, Predicate } from "@mqb/sdk";
import { range } from "../batch/range.ts";
import { MissingFields } from "../expressions/missing-fields.ts";
import type { SwitchSettings } from "./config.ts";

/** The routing of a batch: one destination for all messages, or one per message. */
export type Routed =
  | { readonly all: number }
  | {
      /** The destination of each message. */
      readonly perMessage: Int32Array;
      /** Messages for which evaluation failed; they are not sent. */
      readonly failed?: readonly { readonly index: number; readonly error: unknown }[];
    };

export interface Router {
  /** Selects destinations by their index in `destinationsOf`. */
  readonly route: (batch: MessageBatch) => Routed;
  /** A warning for each expression that reads a field which no sampled message has. */
  readonly missingFields: () => readonly string[];
}

/** The message is dropped. */
export const NO_DESTINATION = -1;

/** @throws If an expression does not compile. */
export function routerOf(settings: SwitchSettings, expressions: () => ExpressionCompiler): Router {
  const { metadata_key: key, cases, when, default: other } = settings;
  const fallback = (index: number): number => (other === undefined ? NO_DESTINATION : index);
  if (key == null) {
    const tested = (when ?? []).map((item) => caseOf(item.if, expressions()));
    return {
      route: (batch) => byExpression(batch, tested, fallback(tested.length)),
      missingFields: () =>
        tested.flatMap(({ source, missing }) => {
          const reason = missing.explain();
          return reason === undefined ? [] : [`\`if: ${source}\` ${reason}`];
        }),
    };
  }
  const values = new Map(Object.keys(cases ?? {}).map((value, index) => [value, index]));
  return { route: (batch) => byValue(batch, key, values, fallback(values.size)), missingFields: () => [] };
}

interface Case {
  readonly source: string;
  readonly predicate: Predicate;
  readonly missing: MissingFields;
}

function caseOf(source: string, compiler: ExpressionCompiler): Case {
  const predicate = compiler.predicate(source);
  return { source, predicate, missing: new MissingFields(predicate) };
}

function byValue(batch: MessageBatch, key: string, values: ReadonlyMap<string, number>, other: number): Routed {
  const lookup = (value: string | undefined): number => (value === undefined ? other : (values.get(value) ?? other));
  const shared = batch.shared?.get(key);
  if (shared !== undefined) return { all: lookup(shared) };
  const perMessage = new Int32Array(batch.length);
  for (let index = 0; index < perMessage.length; index++) perMessage[index] = lookup(batch.metadata(index).get(key));
  return { perMessage };
}

/** The first matching predicate wins; later ones are not evaluated for that message. */
function byExpression(batch: MessageBatch, cases: readonly Case[], other: number): Routed {
  const perMessage = new Int32Array(batch.length).fill(other);
  const failed: { index: number; error: unknown }[] = [];
  let unmatched = range(0, batch.length);
  for (const [destination, { predicate, missing }] of cases.entries()) {
    if (unmatched.length === 0) break;
    const rest = unmatched.length === batch.length ? batch : batch.select(unmatched);
    const tested = predicate.test(rest);
    missing.record(rest, tested.matched.length);
    const settled = new Uint8Array(unmatched.length);
    for (const at of tested.matched) {
      perMessage[unmatched[at]!] = destination;
      settled[at] = 1;
    }
    for (const { index: at, error } of tested.failed ?? []) {
      perMessage[unmatched[at]!] = NO_DESTINATION;
      failed.push({ index: unmatched[at]!, error });
      settled[at] = 1;
    }
    unmatched = unmatched.filter((_, at) => settled[at] === 0);
  }
  return { perMessage, failed };
}
