import {
  type ColumnInfo,
  type ColumnRule,
  type Constraint,
  type Counter,
  qualifiedName,
  type SchemaDialect,
  type TableName,
} from "@mqb/sql/unstable";
import type { OpenDatabase } from "../verify/databases.ts";
import { nameInTarget, type TablePair } from "../verify/table-pairs.ts";

const MAX_BIGINT = 2n ** 63n - 1n;
/** A string, or else a MySQL name, a PostgreSQL cast or MySQL character set, or the current time. */
const TOKENS =
  /'(?:[^']|'')*'|`((?:[^`]|``)+)`|(::(?:character varying|double precision|time\w* with\w* time zone|[\w.]+)(?:\([\d,]+\))?|\b_[a-z0-9]+(?='))|\b(now\(\)|current_timestamp\(\))/gi;

/**
 * Writes the statements that give the target a part of the source's schema. They are printed for the user, and never run.
 * A method returns none if the target's dialect has no such statement.
 */
export class Remedies {
  private readonly target: OpenDatabase;
  private readonly dialect: SchemaDialect;
  private readonly isSameDialect: boolean;

  constructor(source: OpenDatabase, target: OpenDatabase, dialect: SchemaDialect) {
    this.target = target;
    this.dialect = dialect;
    this.isSameDialect = source.dialect === target.dialect;
  }

  /** The switchover sets its value. */
  sequence({ name, increment, min, max, cycles }: Counter): string[] {
    if (!this.copiesSequences) return [];
    const range = `MINVALUE ${min} MAXVALUE ${max < MAX_BIGINT ? max : MAX_BIGINT}${cycles ? " CYCLE" : ""}`;
    return [`CREATE SEQUENCE ${this.copyOf(name)} INCREMENT BY ${increment} ${range};`];
  }

  /** @param sequence The source's sequence that fills the column, if it has one. */
  counter(table: TableName, column: ColumnInfo, sequence: TableName | undefined): string[] {
    const copy = sequence && this.copiesSequences ? nameInTarget(sequence.written, this.target) : undefined;
    return this.target.catalog.alterations?.addCounter(table, column, copy) ?? [];
  }

  default(table: TableName, column: ColumnInfo, rule: ColumnRule): string[] {
    const { alterations } = this.target.catalog;
    const name = this.dialect.quote(column.name);
    if (!alterations) return [];
    if (alterations.redefine && this.isSameDialect)
      return [this.alter(table, alterations.redefine(name, rule.definition))];

    const [, bit] = /^(?:b?')?([01])'?$/.exec(rule.expression) ?? [];
    if (bit && column.neutral?.kind === "boolean")
      return [this.alter(table, `ALTER ${name} SET DEFAULT ${bit === "1"}`)];

    // The literal's type, such as an enum, may not exist in the target.
    const expression = this.translate(rule.expression.replace(/^('(?:[^']|'')*')::[^()|+*']+$/, "$1"));
    return [
      this.alter(table, `ALTER ${name} SET DEFAULT ${alterations.enclosesDefaults ? `(${expression})` : expression}`),
    ];
  }

  /** @param existing The ordinary column that has the name in the target. */
  generated({ target, sourceInfo }: TablePair, existing: ColumnInfo | undefined, rule: ColumnRule): string[] {
    const name = this.dialect.quote(existing?.name ?? rule.column);
    const { neutral = { kind: "string" } } = sourceInfo.columns.find((column) => column.name === rule.column) ?? {};
    const storage = this.target.catalog.alterations ? "STORED" : "VIRTUAL";
    const definition = this.isSameDialect
      ? rule.definition
      : `${this.dialect.columnType(neutral, undefined, 0)} GENERATED ALWAYS AS (${this.translate(rule.expression)}) ${storage}`;

    const add = `ADD ${name} ${definition}`;
    if (!existing) return [this.alter(target, add)];
    // A running mirror must not find the column missing in between.
    if (this.target.dialect.combinesAlterations) return [this.alter(target, `DROP ${name}, ${add}`)];
    return ["BEGIN;", this.alter(target, `DROP ${name}`), this.alter(target, add), "COMMIT;"];
  }

  constraint(table: TableName, { name, columns, definition, isIndex, parent }: Constraint): string[] {
    const { quote } = this.dialect;
    const list = (names: readonly string[]): string => `(${names.map(quote).join(", ")})`;
    const add = (text: string): string[] => [this.alter(table, `ADD CONSTRAINT ${quote(name)} ${text}`)];
    const index = (own: string, text: string) => [
      `CREATE UNIQUE INDEX ${quote(own)} ON ${this.nameOf(table)} ${text};`,
    ];

    if (parent) {
      if (!this.target.catalog.alterations) return [];
      // The source's definition names the parent in the source's schema.
      const options = this.isSameDialect ? definition.replace(/^.*? REFERENCES .*?\(.*?\)/, "") : parent.actions;
      return add(
        `FOREIGN KEY ${list(columns)} REFERENCES ${this.copyOf(parent.table)} ${list(parent.columns)}${options}`,
      );
    }
    if (this.isSameDialect) return isIndex ? index(name, definition) : add(definition);

    // In MySQL, the indexes of different tables can have the same name.
    return columns.length > 0 ? index(`${table.table}_${columns.join("_")}_key`, list(columns)) : [];
  }

  private get copiesSequences(): boolean {
    return this.isSameDialect || this.target.catalog.alterations?.hasSequences === true;
  }

  private alter(table: TableName, action: string): string {
    return `ALTER TABLE ${this.nameOf(table)} ${action};`;
  }

  private nameOf(name: TableName): string {
    return qualifiedName(name, this.dialect.quote);
  }

  private copyOf(name: TableName): string {
    return this.nameOf(nameInTarget(name.written, this.target));
  }

  /** Covers literals, names, operators and the current time. Other functions are left to the user. */
  private translate(expression: string): string {
    if (this.isSameDialect) return expression;
    return expression.replace(TOKENS, (text, name?: string, cast?: string, now?: string) => {
      if (name !== undefined) return this.dialect.quote(name.replaceAll("``", "`"));
      if (now !== undefined) return "CURRENT_TIMESTAMP";
      return cast === undefined ? text : "";
    });
  }
}
