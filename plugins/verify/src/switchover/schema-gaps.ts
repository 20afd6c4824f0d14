import {
  type ColumnInfo,
  type ColumnRule,
  type Constraint,
  type Counter,
  type Definitions,
  findShadowedTables,
  isAmong,
  sameNames,
  type TableInfo,
} from "@mqb/sql/unstable";
import type { OpenDatabase } from "../verify/databases.ts";
import type { TablePair } from "../verify/table-pairs.ts";
import { counterName, unmatchedCounters } from "./counter-plan.ts";
import { findMissingObjects, someOf } from "./omissions.ts";
import { Remedies } from "./remedies.ts";

/** What the source has and the target lacks, although the application relies on it. */
export interface SchemaGaps {
  /** One sentence for each kind of object. */
  readonly descriptions: readonly string[];
  /** Adds the missing objects to the target, as far as mqb can write that. */
  readonly statements: readonly string[];
}

/** In the order in which they must be created: a default needs its sequence, and a foreign key its unique constraint. */
const KINDS = [
  "sequences",
  "counters",
  "defaults",
  "generated columns",
  "unique constraints",
  "check constraints",
  "exclusion constraints",
  "foreign keys",
] as const;

interface Gap {
  readonly kind: (typeof KINDS)[number];
  readonly name: string;
  readonly statements: readonly string[];
}

interface Comparison {
  readonly pair: TablePair;
  readonly targetInfo: TableInfo;
  readonly wanted: Definitions;
  readonly present: Definitions;
  readonly isSameDialect: boolean;
  readonly remedies: Remedies;
}

/**
 * Compares the schemas. It only asks whether the target has a counterpart: two systems, and even two versions of one,
 * spell the same expression differently. A missing table is left to the comparison of the rows. Changes nothing.
 */
export async function findSchemaGaps(
  source: OpenDatabase,
  target: OpenDatabase,
  pairs: readonly TablePair[],
): Promise<SchemaGaps> {
  const remedies = new Remedies(source, target, await target.database.schemaDialect());
  const isSameDialect = source.dialect === target.dialect;
  const existing = pairs.filter(({ targetInfo }) => targetInfo);
  const sequences = (await unmatchedCounters(source, target, existing)).filter(({ isSequence }) => isSequence);

  const gaps: Gap[] = [];
  const needed = new Set(sequences.filter(({ columns }) => !columns.some(({ isVerbatim }) => isVerbatim)));
  for (const pair of pairs) {
    const { targetInfo } = pair;
    if (!targetInfo) continue;
    const [wanted, present] = [
      await source.catalog.readDefinitions(source.database, pair.source),
      await target.catalog.readDefinitions(target.database, pair.target),
    ];
    const comparison = { pair, targetInfo, wanted, present, isSameDialect, remedies };

    for (const rule of wanted.rules) {
      const sequence = sequences.find((counter) => fills(counter, pair, rule, source));
      const gap = ruleGap(comparison, rule, sequence);
      if (gap) gaps.push(gap);
      // Other systems take a counter in place of a sequence.
      if (gap && sequence && (isSameDialect || target.catalog.alterations?.hasSequences)) needed.add(sequence);
    }
    gaps.push(...wanted.constraints.flatMap((constraint) => constraintGap(comparison, constraint) ?? []));
  }
  for (const sequence of needed)
    gaps.push({ kind: "sequences", name: counterName(sequence), statements: remedies.sequence(sequence) });

  const groups = KINDS.map((kind) => gaps.filter((gap) => gap.kind === kind));
  return {
    descriptions: [
      ...(await describeShadowedTables(source, target, existing)),
      ...groups.flatMap(describeGaps),
      ...(await findMissingObjects(source, target)).required,
    ],
    statements: groups.flat().flatMap(({ statements }) => statements),
  };
}

function describeGaps(gaps: readonly Gap[]): string[] {
  const [first] = gaps;
  return first ? [`the target lacks these ${first.kind}: ${someOf(gaps.map(({ name }) => name))}`] : [];
}

function fills({ columns }: Counter, pair: TablePair, rule: ColumnRule, source: OpenDatabase): boolean {
  return columns.some(
    ({ table, column, isVerbatim }) =>
      isVerbatim && column === rule.column && isAmong(table, [pair.source], source.dialect),
  );
}

function columnNamed({ columns }: TableInfo, name: string): ColumnInfo | undefined {
  return (
    columns.find((column) => column.name === name) ??
    columns.find((column) => column.name.toLowerCase() === name.toLowerCase())
  );
}

/** @param sequence The source's sequence that fills the column, if the target lacks it. */
function ruleGap(
  { pair, targetInfo, present, remedies }: Comparison,
  rule: ColumnRule,
  sequence: Counter | undefined,
): Gap | undefined {
  const name = `${pair.target.written}.${rule.column}`;
  const column = columnNamed(targetInfo, rule.column);
  if (rule.kind === "generated") {
    if (column?.generated) return undefined;
    return { kind: "generated columns", name, statements: remedies.generated(pair, column, rule) };
  }

  // The comparison of the rows reports a missing column.
  if (!column) return undefined;
  const own = present.rules.find((candidate) => candidate.column === column.name);
  if (rule.kind === "default" && !sequence)
    return own ? undefined : { kind: "defaults", name, statements: remedies.default(pair.target, column, rule) };

  // A constant would give each new row the same key.
  if (own && (own.kind !== "default" || own.expression.includes("("))) return undefined;
  return { kind: "counters", name, statements: remedies.counter(pair.target, column, sequence?.name) };
}

function constraintGap(comparison: Comparison, constraint: Constraint): Gap | undefined {
  const { pair, targetInfo, present, isSameDialect, remedies } = comparison;
  const { kind } = constraint;
  // Between two systems, a check may just stand in for a type, such as JSON or an unsigned integer.
  if (!isSameDialect && (kind === "check" || kind === "exclusion")) return undefined;

  const columns = constraint.columns.map((name) => columnNamed(targetInfo, name)?.name ?? name);
  const candidates = present.constraints.filter((candidate) => candidate.kind === kind);
  if (kind === "unique" && sameNames(columns, targetInfo.primaryKey ?? []) && columns.length > 0) return undefined;
  if (candidates.some((candidate) => isCounterpart({ ...constraint, columns }, candidate, isSameDialect)))
    return undefined;

  return {
    kind: kind === "foreign key" ? "foreign keys" : `${kind} constraints`,
    name: `${pair.target.written} (${columns.join(", ") || constraint.name})`,
    statements: remedies.constraint(pair.target, { ...constraint, columns }),
  };
}

function isCounterpart(wanted: Constraint, present: Constraint, isSameDialect: boolean): boolean {
  if (wanted.columns.length > 0) return sameNames(wanted.columns, present.columns);
  return wanted.name === present.name || (isSameDialect && wanted.definition === present.definition);
}

/** A MySQL application names its tables without their database, and would find the other, empty ones. */
async function describeShadowedTables(
  source: OpenDatabase,
  target: OpenDatabase,
  pairs: readonly TablePair[],
): Promise<string[]> {
  if (source.dialect.namespaces !== "databases" || target.schema !== undefined) return [];
  const names = pairs.map((pair) => pair.target);
  const shadowed = await findShadowedTables(target.database, names);
  const [first] = shadowed;
  if (!first) return [];

  const written = someOf(shadowed.map(({ table }) => table.written));
  return [
    `the rows are in ${written}, but the target's search path finds other tables of these names; mirror into those with schema=${first.visibleSchema} on the target`,
  ];
}
