import { hash } from "node:crypto";
import { describeError, type MessageBatch } from "@mqb/sdk";
import {
  type ColumnDescription,
  type ColumnType,
  INFERRED_TYPES,
  inferFields,
  InferredType,
  readPrefix,
  type StringRule,
  stringRuleOf,
  type TableDescription,
} from "@mqb/sdk/tables";
import { isOpenEnded, listsAllFields } from "@mqb/sdk/unstable";
import type { SchemaDialect } from "../../contract/schema-dialect.ts";
import { errors } from "../../errors.ts";
import { type ColumnMap, shortColumnName } from "../rows/column-map.ts";
import { isLoad, isTemplated } from "../mode.ts";
import { MAX_NAME_LENGTH } from "../rows/record-reader.ts";
import { TableDdl } from "./ddl.ts";
import { forEachValue, groupByFields, type RecordGroup } from "./infer.ts";
import type { ColumnNames, FieldProblem } from "./names.ts";
import { asText, hasNanoseconds, overflowingColumns } from "./overflow.ts";
import type { SchemaSetup, SchemaState } from "./setup.ts";

/** Payloads control the field names, so the number of remembered problems is bounded. */
const MAX_PROBLEMS = 10_000;

/**
 * The fields of a table's messages, and the column that each would get. A field is *described* if the input states its
 * type. The type of any other field is inferred from its values.
 */
export class TableFields {
  /** The input's description, if it has one. */
  source: TableDescription | undefined;
  /** The messages are change events. */
  hasChanges = false;
  private readonly setup: SchemaSetup;
  private readonly state: SchemaState;
  /** Why the new fields of a message got no columns, by `digestOf` those fields. */
  private readonly problems = new Map<string, FieldProblem>();
  private samples = new Map<string, InferredType>();

  constructor(setup: SchemaSetup) {
    this.setup = setup;
    this.state = setup.schemaState;
  }

  get describedFields(): string[] {
    return this.source?.columns.map(({ name }) => name) ?? [];
  }

  get untypedFields(): string[] {
    return this.source?.fields?.filter((name) => !this.isDescribed(name)) ?? [];
  }

  isDescribed(field: string): boolean {
    return this.source?.columns.some(({ name }) => name === field) ?? false;
  }

  /** Whether the description has the type of every field. */
  get isFullyDescribed(): boolean {
    return this.source !== undefined && !this.source.untyped && !this.source.partial;
  }

  /** Whether two messages can have different fields, as documents can. */
  get mayVary(): boolean {
    return this.source === undefined || !listsAllFields(this.source);
  }

  /** Whether a field without a column counts as absent while it is null, so that its first value chooses the type. */
  get waitsForValues(): boolean {
    const { config, context } = this.setup;
    const addsColumns = config.auto_create_table === true && config.extra_column == null && !isLoad(config, context);
    return addsColumns && isOpenEnded(context);
  }

  /** Groups the messages by the fields that need a column. See `waitsForValues`. */
  group(batch: MessageBatch, existing?: ColumnMap): RecordGroup[] {
    if (!this.waitsForValues) return groupByFields(batch);

    const hasType = (field: string) => this.isDescribed(field) || this.state.prefix?.get(field)?.hasValues;
    return groupByFields(batch, (field) => !existing?.find(field) && !hasType(field));
  }

  get stringRule(): StringRule {
    return this.hasChanges && !this.source?.untyped ? "text" : stringRuleOf(this.setup.context, this.source);
  }

  /** The column of a described field, or the new column of a field that was passed to `sample`. */
  columnOf(name: string, dialect: SchemaDialect): ColumnDescription {
    let described = this.source?.columns.find((column) => column.name === name);
    if (described && this.state.textFields?.has(name))
      described = { ...described, type: asText(described.type), native: undefined };
    // Delete events omit columns, and the source may relax its constraints later.
    if (described) return this.hasChanges ? { ...described, nullable: true } : described;

    const inPrefix = this.state.prefix?.get(name);
    const sample = inPrefix?.hasValues ? inPrefix : this.samples.get(name);
    return inferredColumn(name, sample?.type ?? INFERRED_TYPES.STRING, dialect);
  }

  /** The name of the column that is created for a field. Change events need the source's names. */
  columnName(field: string, dialect: SchemaDialect): string {
    const needsShortName = !this.hasChanges && dialect.nameProblem?.(field) !== undefined;
    return needsShortName ? shortColumnName(field) : field;
  }

  /** Gives these columns their `columnName`, with one warning for those that are shortened. */
  withColumnNames(columns: readonly ColumnDescription[], dialect: SchemaDialect): ColumnDescription[] {
    const named = columns.map((column) => ({ ...column, name: this.columnName(column.name, dialect) }));
    const shortened = named.filter(({ name }, index) => name !== columns[index]?.name);
    if (shortened[0]) {
      this.setup.context.log.warn(
        `shortened ${shortened.length} of the column names of ${this.setup.target} to the database's limit, such as ${JSON.stringify(shortened[0].name)}; to choose the names, rename the fields with edit`,
      );
    }
    return named;
  }

  /** Infers the initial types, if the route can read ahead for this table. Call it with the first batch. */
  async inferPrefix(batch: MessageBatch): Promise<void> {
    const { config, context } = this.setup;
    if (this.state.prefix || this.isFullyDescribed || this.hasChanges || isTemplated(config)) return;

    this.state.prefix = inferFields(await readPrefix(context, batch), this.stringRule);
  }

  /** Infers the types of new fields from these messages. They apply to a field that has no value in the prefix. */
  sample(batch: MessageBatch | undefined, groups: readonly RecordGroup[], added: Iterable<string>): void {
    this.samples = new Map(Array.from(added, (name) => [name, new InferredType(this.stringRule)]));
    if (batch) forEachValue(batch, groups, (field, ...value) => this.samples.get(field)?.add(...value));
  }

  /** Records the type of a column that was created or widened. */
  remember({ name, type }: ColumnDescription): void {
    if (!this.isDescribed(name)) this.state.inferred.set(name, type);
  }

  /** Records and returns the fields that need a text column from now on. A managed table's columns follow only its source. */
  findOverflows(batch: MessageBatch | undefined, key: readonly string[]): string[] {
    const { dialect, managed } = this.setup;
    const columns = managed ? [] : (this.source?.columns ?? []);
    const found = batch ? overflowingColumns(batch, columns, dialect) : new Set<string>();
    for (const { name, type } of columns) if (key.includes(name) && hasNanoseconds(type, dialect)) found.add(name);
    this.state.textFields = new Set([...(this.state.textFields ?? []), ...found]);
    return [...found];
  }

  warnOfText(name: string): void {
    this.setup.context.log.warn(
      `the column ${name} of ${this.setup.target} stores text, because no other type of the database has enough digits for its values; to round times instead, create the table first and set columns=auto`,
    );
  }

  /** Every message has the described fields, so a problem with one of them is not the fault of a message. */
  addDescribed(names: ColumnNames, fields: readonly string[]): void {
    const problem = names.problem(fields);
    if (problem) throw errors.DEFINITION({ target: this.setup.target, reason: errors.FIELD_NAME(problem).message });
    names.add(fields);
  }

  admits(names: ColumnNames, fields: readonly string[]): boolean {
    const problem = names.problem(fields);
    if (problem) this.recordProblem(fields, problem);
    return problem === undefined;
  }

  /** The server does not report which of the columns exceeded its limit, so the last one is named. */
  recordRefusal(fields: readonly string[], error: unknown): void {
    this.recordProblem(fields, { field: fields.at(-1)!, reason: describeError((error as Error).cause) });
  }

  rejectionOf(fields: readonly string[]): unknown {
    const problem = this.problems.get(digestOf(fields));
    return problem ? errors.FIELD_NAME(problem) : errors.UNKNOWN_FIELDS({ fields: fields.slice(0, 20) });
  }

  private recordProblem(fields: readonly string[], { field, reason }: FieldProblem): void {
    if (this.problems.size >= MAX_PROBLEMS) this.problems.clear();
    this.problems.set(digestOf(fields), { field: field.slice(0, MAX_NAME_LENGTH), reason });
  }

  async ddl(): Promise<TableDdl> {
    const { database, dialect, table, target } = this.setup;
    return new TableDdl(database, await database.schemaDialect(), dialect, table, target);
  }
}

export function inferredColumn(name: string, type: ColumnType, dialect: SchemaDialect): ColumnDescription {
  // Such a column keeps each number as it was written, and no later number has to widen it.
  const isUnbounded = type.kind === "decimal" && dialect.hasUnboundedDecimal;
  return { name, type: isUnbounded ? { kind: "decimal" } : type, nullable: true };
}

function digestOf(fields: readonly string[]): string {
  return hash("sha256", JSON.stringify(fields.map((name) => name.slice(0, MAX_NAME_LENGTH))));
}
