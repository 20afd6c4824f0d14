import {
  type ConnectorContext,
  type Destination,
  errors,
  type Message,
  type MessageBatch,
  templateParts,
} from "@mqb/sdk";
import {
  type ChangeEvent,
  type ChangeMode,
  changeMode,
  changeToApply,
  InputTables,
  type JsonObject,
  Placement,
  parseRowObject,
  readChangeEvent,
  sourceKey,
  withoutRowKey,
} from "@mqb/sdk/tables";
import type { Config } from "./config.ts";
import type { Client } from "./connection.ts";

/** What a change event does in addition to writing its row. */
export interface KeyChange {
  readonly operation: ChangeEvent["operation"];
  /** For a truncate: the source's table. */
  readonly table?: string | undefined;
  /** The Redis key of the row before an update or delete, if it had one. */
  readonly oldKey?: string | undefined;
  /** The source's key of that row, if the Redis key does not imply it. Another row may have taken such a key over. */
  readonly owner?: JsonObject | undefined;
  /** The fields that the payload omits, whose stored values must be kept. */
  readonly unchanged: readonly string[];
}

/** Finds the keys that change events affect, and checks that the key template can follow the rows. */
export class KeyChanges {
  readonly mode: ChangeMode;
  private readonly context: ConnectorContext<Config, Client>;
  private readonly keys: Destination;
  private readonly option: "key" | "hash";
  private readonly placement: Placement;
  private readonly readsMetadata: boolean;
  private readonly tables: InputTables;
  private firstTable: string | undefined;

  constructor(context: ConnectorContext<Config, Client>, keys: Destination) {
    const option = context.config.key == null ? "hash" : "key";
    const template = context.config[option]!;
    this.context = context;
    this.keys = keys;
    this.option = option;
    this.mode = changeMode(context.config.apply_changes, context);
    const remedy = `use the source's key in ${option}`;
    this.placement = new Placement({ option, template, unique: true, remedy }, context);
    this.readsMetadata = templateParts(template).some((part) => part.startsWith("metadata:"));
    this.tables = new InputTables(context);
  }

  /** Call it from `Writer.beforeBatch`. */
  async prepare(batch: MessageBatch): Promise<void> {
    if (this.mode === "apply") await this.tables.load(batch);
  }

  /**
   * Returns `undefined` for a message that is written like any other.
   * @throws `INVALID_CONFIG` if the keys could not be kept equal to the rows.
   */
  read(message: Message): KeyChange | undefined {
    const { metadata } = message;
    // A sender can set a key without an event too, so only the events that do more need `apply_changes`.
    if (this.mode === "reject" && onlySetsKey(readChangeEvent(metadata))) return undefined;
    const given = changeToApply(metadata, this.mode);
    if (!given) return undefined;
    if (given.operation === "truncate") return { operation: "truncate", table: given.table, unchanged: [] };

    const row = parseRowObject(message.payload) ?? new Map();
    const table = this.tables.of(metadata);
    const event = withoutRowKey(given, table, row);
    const key = sourceKey(event, table, row);
    this.placement.check(event, key, row, table);
    const isKeyed = this.placement.fields.every((name) => key?.has(name));
    if (isKeyed && !this.readsMetadata) this.checkTable(event);

    // A transform may have turned an omitted field into null.
    const unchanged = event.unchanged?.filter((name) => (row.get(name) ?? null) === null) ?? [];
    const owner = isKeyed ? undefined : parseRowObject(event.previousKey ?? event.key);
    return { operation: event.operation, oldKey: this.oldKey(event, message, row), owner, unchanged };
  }

  private oldKey(event: ChangeEvent, message: Message, row: JsonObject): string | undefined {
    const before = this.placement.before(event, message, row);
    if (!before) return undefined;

    // A row was never written while a column of its key was null.
    const fields = parseRowObject(before.payload(0))!;
    if ([...fields.values()].includes(null)) return undefined;
    return this.keys.resolve(before, 0);
  }

  private checkTable({ table }: ChangeEvent): void {
    this.firstTable ??= table;
    if (table === undefined || table === this.firstTable) return;
    throw errors.INVALID_CONFIG(
      {
        target: this.context.target,
        reason: `rows of ${this.firstTable} and ${table} with equal keys would overwrite and delete each other`,
      },
      { hint: `put \${metadata:mqb.change.table} in ${this.option}` },
    );
  }
}

function onlySetsKey(event: ChangeEvent | undefined): boolean {
  if (event?.operation === "delete" || event?.operation === "truncate") return false;
  return event?.previousKey === undefined && !event?.unchanged?.length;
}
