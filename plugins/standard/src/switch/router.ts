import type { ExpressionCompiler, MessageBatch, Predicate } from "@mqb/core/plugin";
import { range } from "../batch/range.ts";
import { MissingFields } from "../expressions/missing-fields.ts";
import type { SwitchSettings } from "./config.ts";

/** The routing of a batch: one destination for all messages, or one per message. */
export type Routed =
  | { readonly all: number }
  | {
      /** The destination of each message. */
      readonly each: Int32Array;
      /** Messages for which evaluation failed; they are not sent. */
      readonly failed?: readonly { readonly index: number; readonly error: unknown }[];
    };

export interface Router {
  /** Selects destinations by their index in `destinationsOf`. */
  readonly route: (batch: MessageBatch) => Routed;
  /** A warning for each expression that reads a field which no sampled message has. */
  readonly missingFields: () => readonly string[];
}

/** No destination: dropped. */
export const NOWHERE = -1;

/** @throws If an expression does not compile. */
export function routerOf(settings: SwitchSettings, expressions: () => ExpressionCompiler): Router {
  const { metadata_key: key, cases, when, default: other } = settings;
  const fallback = (before: number): number => (other === undefined ? NOWHERE : before);
  if (key == null) {
    const tested = (when ?? []).map((one) => caseOf(one.if, expressions()));
    return {
      route: (batch) => byExpression(batch, tested, fallback(tested.length)),
      missingFields: () =>
        tested.flatMap(({ source, missing }) => {
          const why = missing.explain();
          return why === undefined ? [] : [`\`if: ${source}\` ${why}`];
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
  const of = (value: string | undefined): number => (value === undefined ? other : (values.get(value) ?? other));
  const shared = batch.shared?.get(key);
  if (shared !== undefined) return { all: of(shared) };
  const each = new Int32Array(batch.length);
  for (let index = 0; index < each.length; index++) each[index] = of(batch.metadata(index).get(key));
  return { each };
}

/** The first matching predicate wins; later ones are not evaluated for that message. */
function byExpression(batch: MessageBatch, cases: readonly Case[], other: number): Routed {
  const each = new Int32Array(batch.length).fill(other);
  const failed: { index: number; error: unknown }[] = [];
  let open = range(0, batch.length);
  for (const [destination, { predicate, missing }] of cases.entries()) {
    if (open.length === 0) break;
    const rest = open.length === batch.length ? batch : batch.select(open);
    const tested = predicate.test(rest);
    missing.note(rest, tested.matched.length);
    const settled = new Uint8Array(open.length);
    for (const at of tested.matched) {
      each[open[at]!] = destination;
      settled[at] = 1;
    }
    for (const { index: at, error } of tested.failed ?? []) {
      each[open[at]!] = NOWHERE;
      failed.push({ index: open[at]!, error });
      settled[at] = 1;
    }
    open = open.filter((_, at) => settled[at] === 0);
  }
  return { each, failed };
}
