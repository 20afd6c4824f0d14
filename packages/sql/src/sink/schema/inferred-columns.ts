import { FieldKind } from "@mqb/json";
import { codeOf, describeError, kindOf, type MessageBatch } from "@mqb/sdk";
import { type ColumnType, fitsInferred, InferredType } from "@mqb/sdk/tables";
import type { ColumnInfo, TableInfo } from "../../contract/table.ts";
import { errors } from "../../errors.ts";
import { ColumnMap } from "../rows/column-map.ts";
import type { TableDdl } from "./ddl.ts";
import { inferredColumn, type TableFields } from "./fields.ts";
import { forEachValue, keyType, type RecordGroup, refreshInferred } from "./infer.ts";
import type { SchemaSetup } from "./setup.ts";

interface InferredColumn {
  readonly field: string;
  readonly info: ColumnInfo;
  readonly type: ColumnType;
  /** Set once a value does not fit `type`. */
  wider?: InferredType;
}

/** Widens the inferred columns of a table for one batch. */
export class InferredColumns {
  private readonly setup: SchemaSetup;
  private readonly fields: TableFields;
  private readonly ddl: TableDdl;
  private readonly table: TableInfo;

  constructor(setup: SchemaSetup, fields: TableFields, ddl: TableDdl, table: TableInfo) {
    this.setup = setup;
    this.fields = fields;
    this.ddl = ddl;
    this.table = table;
  }

  /** @throws A `config` error if a key column cannot be widened, so that the route stops instead of dropping the message. */
  async widen(batch: MessageBatch, groups: readonly RecordGroup[]): Promise<void> {
    const { stringRule } = this.fields;
    const columns = this.currentColumns();
    if (columns.size === 0) return;

    // A field without a column of its own fills one whose name differs in case.
    const map = new ColumnMap(this.table.columns, undefined);
    const columnOf = (field: string): InferredColumn | undefined => {
      const hasOwnType = this.setup.schemaState.inferred.has(field) || this.fields.isDescribed(field);
      return columns.get(hasOwnType ? field : (map.find(field)?.name ?? field));
    };

    forEachValue(batch, groups, (field, ...value) => {
      const column = columnOf(field);
      if (!column || fitsInferred(column.type, stringRule, ...value)) return;
      column.wider ??= InferredType.of(column.type, stringRule);
      column.wider.add(...value);
    });

    // The wider type must also hold the other values of the batch.
    forEachValue(batch, groups, (field, ...value) => columnOf(field)?.wider?.add(...value));
    for (const column of columns.values()) {
      if (!column.wider) continue;
      if (isNumeric(column.wider.type)) await this.addStoredRange(column.info, column.wider);

      const { type } = column.wider;
      await this.change(column, this.table.primaryKey?.includes(column.info.name) ? keyType(type, stringRule) : type);
    }
  }

  /** Returns the columns that can get wider, by field. */
  private currentColumns(): Map<string, InferredColumn> {
    const { inferred } = this.setup.schemaState;
    const columns = new Map<string, InferredColumn>();
    for (const [field, info] of refreshInferred(inferred, this.table)) {
      const type = inferred.get(field);
      if (type && !isText(type)) columns.set(field, { field, info, type });
    }
    return columns;
  }

  private async addStoredRange({ name }: ColumnInfo, wider: InferredType): Promise<void> {
    const column = this.ddl.dialect.quote(name);
    const query = `SELECT min(${column}), max(${column}) FROM ${this.table.sql}`;
    for (const value of (await this.setup.database.execute(query, [])).flat()) {
      const digits = Buffer.from(String(value ?? 0));
      wider.add(FieldKind.number, digits, 0, digits.length);
    }
  }

  private async change({ field, info, type: from }: InferredColumn, wider: ColumnType): Promise<void> {
    const { context, target } = this.setup;
    const key = this.table.primaryKey ?? [];
    if (key.includes(info.name) && isText(wider)) {
      // An object is no key, and the source of change events may have both the key 1 and the key "1". The message is rejected.
      if (wider.kind === "json" || this.fields.hasChanges) return;
      // Only these have a single spelling. Any other stored key would no longer match its updates.
      if (from.kind !== "integer" && from.kind !== "date")
        throw errors.DEFINITION(
          { target, reason: `a value does not fit the key column ${info.name}, which was inferred as ${from.kind}` },
          { hint: "correct the value, or create the table yourself with a text column for this key" },
        );
    }

    const column = inferredColumn(info.name, wider, this.ddl.dialect);
    const type = this.ddl.typeOf(column, key);
    await this.ddl.dialect.changeType(this.table.sql, info.name, type, from).catch((cause: unknown) => {
      if (kindOf(cause, "retryable") !== "permanent" && codeOf(cause) !== errors.ENVIRONMENT.code) throw cause;

      const reason = `a value needs the type ${type} for the inferred column ${info.name}: ${describeError(cause)}`;
      const hint = "change that column yourself, or drop what prevents it, such as a view; no message is dropped";
      throw errors.ENVIRONMENT({ target, reason }, { cause, hint });
    });
    this.fields.remember({ ...column, name: field });

    const isRespelled = wider.kind === "string" && from.kind !== "integer" && from.kind !== "date";
    const spelling = isRespelled ? `; earlier rows have the database's spelling of a ${from.kind}` : "";
    context.log.warn(`changed the column ${info.name} of ${target} to ${type}, because a value did not fit${spelling}`);
  }
}

function isNumeric({ kind }: ColumnType): boolean {
  return kind === "decimal" || kind === "float";
}

function isText({ kind }: ColumnType): boolean {
  return kind === "string" || kind === "json";
}
