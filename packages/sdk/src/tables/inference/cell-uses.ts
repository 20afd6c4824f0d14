/** Tells a CSV source what the steps and sinks of its route do with each column, so that it can convert local spellings. */
import type { FieldReference, OpenContext } from "@mqb/core/plugin";
import { routeKey } from "../../state/route-key.ts";
import type { LocalKind } from "../values/local-values.ts";
import type { StoredType } from "./stored-type.ts";

/** What an existing column of a sink holds. `text` stands for every type other than a number or a date. */
export type StoredKind = LocalKind | "text";

/**
 * Returns `undefined` if the sink has no column for the field yet, or one that takes any type. Returns `new key` if that field
 * identifies a row, because the sink then stores fractions as text.
 */
export type StoredKinds = (field: string) => StoredKind | "new key" | undefined;

/** What a step does with the fields of a row. */
export interface FieldUses {
  /** The fields whose values it computes with. It may parse one itself, unless that `isNumeric`. An empty path means all. */
  readonly reads?: readonly Pick<FieldReference, "paths" | "isNumeric">[] | undefined;
  /** The fields that it takes only as text, as a hash does. */
  readonly texts?: readonly string[] | undefined;
  /** The new names of fields, by their old names. */
  readonly renames?: Readonly<Record<string, string>> | undefined;
  /** For a step that passes no row on, such as `window`: how it types the cells. It takes the place of the sinks. */
  readonly consumes?: StoredKinds | undefined;
}

/** What a source does with the local numbers and dates of one column. */
export interface CellUse {
  /**
   * - `convert`: rewrite them as plain numbers and ISO dates.
   * - `check`: keep them, but stop at a number that would be misread, such as `1.234` among decimal commas.
   * - `keep`: keep them.
   */
  readonly action: "convert" | "check" | "keep";
  readonly stored?: LocalKind | undefined;
  readonly isNewKey?: boolean;
}

/** Returns the use of each column of a header. */
export type CellUses = (columns: readonly string[]) => CellUse[];

type Context = Pick<OpenContext, "local" | "route" | "path" | "signal" | "storesDeadLetters">;

interface Declaration<T> {
  readonly value: T;
  /** Aborted when the component's connection ends. */
  readonly signal: AbortSignal;
}

/** The declarations, by the path of their component. */
const USES = routeKey("@mqb/sdk cell uses", () => ({
  sinks: new Map<string, Declaration<() => Promise<StoredKinds>>>(),
  steps: new Map<string, Declaration<FieldUses>>(),
}));

/**
 * Called when it opens by a sink that gives CSV cells a type. The source then converts local numbers and dates.
 * @param inspect Reads the existing columns. Called once per connection, and only if the source reads CSV.
 */
export function declareTypedCells(context: Context, inspect?: () => Promise<StoredKinds | undefined>): void {
  if (context.storesDeadLetters) return;

  let kinds: StoredKinds | undefined;
  const value = async (): Promise<StoredKinds> => (kinds ??= (await inspect?.()) ?? (() => undefined));
  USES.of(context).sinks.set(context.path, { value, signal: context.signal });
}

/** Called by a step when it opens. */
export function declareFieldUses(context: Context, value: FieldUses): void {
  if (!context.storesDeadLetters) USES.of(context).steps.set(context.path, { value, signal: context.signal });
}

export function storedKindOf(type: StoredType | undefined): StoredKind | undefined {
  if (type === undefined) return undefined;
  if (type === "string" || type === "boolean") return "text";
  return type === "date" ? "time" : "number";
}

/** Whether a step or a sink of the route has declared a use so far. If not, every cell is kept. */
export function hasCellUses(context: Pick<OpenContext, "local" | "route">): boolean {
  const { sinks, steps } = USES.of(context);
  return sinks.size + steps.size > 0;
}

/** Called by a CSV source before it decodes a file. Steps may open later, so the result looks them up when it is called. */
export async function readCellUses(context: Pick<OpenContext, "local" | "route" | "tables">): Promise<CellUses> {
  const { sinks, steps } = USES.of(context);
  const targets = await Promise.all(current(sinks).map((inspect) => inspect()));
  // A route with a handler cannot read ahead. The handler may parse any cell itself.
  const hasHandler = context.tables.peekInput === undefined;

  return (columns) => columns.map((column) => useOf(column, targets, current(steps), hasHandler));
}

function current<T>(declarations: ReadonlyMap<string, Declaration<T>>): T[] {
  return [...declarations.values()].filter(({ signal }) => !signal.aborted).map(({ value }) => value);
}

function useOf(
  column: string,
  targets: readonly StoredKinds[],
  steps: readonly FieldUses[],
  hasHandler: boolean,
): CellUse {
  const names = namesOf(column, steps);
  const consumers = steps.flatMap(({ consumes }) => consumes ?? []);
  const kinds = (consumers.length > 0 ? consumers : targets).map((kindOf) =>
    names.map(kindOf).findLast((kind) => kind !== undefined),
  );
  const typed = kinds.filter((kind) => kind !== "text");
  const stored = typed.find((kind) => kind === "number" || kind === "time");

  const reads = steps
    .flatMap((step) => step.reads ?? [])
    .filter(({ paths }) => paths.some(([name]) => name === undefined || names.includes(String(name))));
  const isText = steps.some(({ texts }) => texts?.some((name) => names.includes(name)));
  const hasTypedTarget = typed.length > 0 && !isText && (!hasHandler || stored !== undefined);
  if (!hasTypedTarget) return { action: reads.length > 0 ? "check" : "keep" };

  // A step such as `parseDate(day, 'DD.MM.YYYY')` and a text column both expect the cell as it is written.
  const needsOriginal = hasHandler || typed.length < kinds.length || reads.some(({ isNumeric }) => !isNumeric);
  return { action: needsOriginal ? "check" : "convert", stored, isNewKey: typed.includes("new key") };
}

/** Returns the column's name, followed by those that steps give it. */
function namesOf(column: string, steps: readonly FieldUses[]): string[] {
  const names = new Set([column]);
  for (const name of names) {
    for (const { renames = {} } of steps) if (Object.hasOwn(renames, name)) names.add(renames[name] as string);
  }
  return [...names];
}
