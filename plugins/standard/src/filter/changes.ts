/**
 * A filter on columns selects the rows of a change stream, not its events: a sink that applies them must end up with
 * exactly the rows that match. The filter has no state, so it knows whether a row matched earlier only if the event has its
 * old values. In doubt it deletes the row, which is harmless if the target does not have it.
 * @module
 */

import { type JsonObject, type JsonValue, writeJson } from "@mqb/json";
import { batchOf, kindOf, type Message, type MessageBatch, type MessagePart, type StageResult } from "@mqb/sdk";
import { CHANGE_METADATA, type ChangeEvent, parseRowObject, readChangeEvent } from "@mqb/sdk/tables";
import { ChangeStep, type Matches, type Predicate } from "@mqb/sdk/unstable";
import { errors } from "../errors.ts";
import { asDelete, asInsert, previousKeyFields, STOPS } from "./rewrite.ts";

export interface ChangeFilterSetup {
  readonly expression: string;
  readonly predicate: Predicate;
  /** See `ExpressionCompiler.reads`. */
  readonly reads: readonly MessagePart[];
  /** A row for which the expression fails is omitted, like one that does not match. */
  readonly dropsFailures: boolean;
  /** The events come directly from a database's log, so none of a row's changes is missing. */
  readonly isFirstHand: boolean;
  readonly targetAppliesChanges: boolean;
  /** See `OutputCapabilities.completesUpdates`. */
  readonly targetCompletesUpdates: boolean;
}

/** The messages that continue, and those that the filter cannot handle. */
export interface Selection extends Pick<StageResult, "batch"> {
  readonly origins: Uint32Array;
  /** The expression could not be evaluated. */
  readonly failed: NonNullable<Matches["failed"]>;
  /** The event lacks values, so dropping it would leave the target wrong. */
  readonly incomplete: NonNullable<Matches["failed"]>;
}

/** Whether the row matched before the change. */
type Before = "matched" | "hidden" | "unknown";

export class ChangeFilter {
  private readonly setup: ChangeFilterSetup;
  /** The top-level fields that the expression names. */
  private readonly columns: readonly string[];
  /** In a lenient expression, `metadata.tier` is a column unless the message has the metadata `tier`. */
  private readonly fallbackKeys: readonly string[];
  private readonly readsWholeRow: boolean;
  /** The result for a row does not depend on the time. */
  private readonly isRepeatable: boolean;

  constructor(setup: ChangeFilterSetup) {
    const references = setup.predicate.references ?? [];
    this.setup = setup;
    this.columns = references.flatMap(({ paths }) => paths.map(([name]) => String(name)));
    this.fallbackKeys = references.flatMap(({ paths, key }) => (paths.length > 0 && key !== undefined ? [key] : []));
    this.readsWholeRow = setup.expression.includes("$root");
    this.isRepeatable = !setup.reads.includes("generated");
  }

  /** Returns `undefined` if the matches are the result, because the batch has no change of an existing row. */
  select(batch: MessageBatch, matches: Matches): Selection | undefined {
    if (!this.hasChanges(batch)) return undefined;

    const matched = new Set(matches.matched);
    const failures = new Map(matches.failed?.map(({ index, error }) => [index, error]));
    const messages: Message[] = [];
    const origins: number[] = [];
    const failed: { index: number; error: unknown }[] = [];
    const incomplete: typeof failed = [];

    for (let index = 0; index < batch.length; index++) {
      const message = batch.at(index);
      try {
        const event = this.eventOf(message);
        const hasNewRow = !event || event.operation === "insert" || event.operation === "update";
        const becomesDelete = event?.operation === "update" && this.setup.dropsFailures;
        if (failures.has(index) && hasNewRow && !becomesDelete) {
          failed.push({ index, error: failures.get(index) });
          continue;
        }

        const unconverted = matched.has(index) ? message : undefined;
        const result = event ? this.convert(message, event, matched.has(index)) : unconverted;
        if (!result) continue;
        messages.push(result);
        origins.push(index);
      } catch (error) {
        if (kindOf(error, "config") !== "permanent") throw error;
        incomplete.push({ index, error });
      }
    }

    const selected = batchOf(messages);
    const { locate } = batch;
    if (locate) selected.locate = (index) => locate(origins[index]!);
    return { batch: selected, origins: Uint32Array.from(origins), failed, incomplete };
  }

  /** A forwarded insert may replace a row whose delete was lost, as in a compacted topic. */
  private get deletesInserts(): boolean {
    return this.setup.targetAppliesChanges && !this.setup.isFirstHand;
  }

  private hasChanges(batch: MessageBatch): boolean {
    for (let index = 0; index < batch.length; index++) {
      const operation = batch.metadata(index).get(CHANGE_METADATA.operation);
      if (operation !== undefined && (operation !== "insert" || this.deletesInserts)) return true;
    }
    return false;
  }

  /** Returns `undefined` for a message that is selected as it is: an ordinary one, or any if only metadata decides. */
  private eventOf({ metadata }: Message): ChangeEvent | undefined {
    const event = readChangeEvent(metadata);
    const fallbacks = this.fallbackKeys.filter((key) => metadata.has(key));
    if (!event || (fallbacks.length === 0 && !this.setup.reads.includes("metadata"))) return event;

    if (fallbacks.length === this.columns.length && !this.readsWholeRow) return undefined;
    throw errors.FILTER_MIXED({ expression: this.setup.expression });
  }

  private convert(message: Message, event: ChangeEvent, matches: boolean): Message | undefined {
    switch (event.operation) {
      case "truncate":
        return message.with({ payload: "{}" });
      case "insert":
        if (matches) return message;
        return this.deletesInserts && event.key !== undefined && !event.isRowKey
          ? asDelete(message, event, false)
          : undefined;
      case "update":
        return this.convertUpdate(message, event, matches);
      case "delete":
        return this.convertDelete(message, event, matches);
    }
  }

  private convertDelete(message: Message, event: ChangeEvent, matches: boolean): Message | undefined {
    const row = parseRowObject(message.payload);
    if (!row) return message;

    // Without a key, the payload is the whole row, except in an event that an application wrote.
    if (event.key === undefined)
      return matches || (event.position === undefined && !this.canEvaluate(row)) ? message : undefined;
    // Such a key would reveal a hidden row.
    if (event.isRowKey) return matches || !this.isRepeatable ? message : undefined;

    const before = this.evaluate(message, parseRowObject(event.oldRow));
    if (matches && (event.oldRow === undefined || before === "matched")) return message;
    return this.remove(message, event, before);
  }

  private convertUpdate(received: Message, receivedEvent: ChangeEvent, matchedAsReceived: boolean) {
    const message = ChangeStep.complete(received);
    const event = message === received ? receivedEvent : readChangeEvent(message.metadata)!;
    const matches = message === received ? matchedAsReceived : this.test(message);

    const omitted = event.unchanged ?? [];
    const needed = omitted.filter((name) => this.readsWholeRow || this.columns.includes(name));
    if (needed.length > 0) throw errors.FILTER_OMITTED({ columns: needed.join(", "), need: "the filter reads" }, STOPS);

    const row = parseRowObject(message.payload) ?? new Map<string, JsonValue>();
    const oldRow = event.isRowKey ? previousKeyFields(event, row) : parseRowObject(event.oldRow);
    const before = this.evaluate(message, oldRow);

    if (matches) return this.keep(message, event, before);
    if (event.key !== undefined && !event.isRowKey) return this.remove(message, event, before);

    // Only the old values identify such a row.
    if (!oldRow) throw errors.FILTER_NO_KEY({}, STOPS);
    const payload = writeJson(oldRow);
    const wasSent = this.test(message.with({ payload }));
    return wasSent ? asDelete(message, event, false, payload) : undefined;
  }

  /** Passes on an update that matches. */
  private keep(message: Message, event: ChangeEvent, before: Before): Message {
    if (event.unchanged?.length && before !== "matched" && !this.isDecidedByKey(event)) {
      if (!this.setup.targetCompletesUpdates) {
        const need = "the target lacks if the row did not match before";
        throw errors.FILTER_OMITTED({ columns: event.unchanged.join(", "), need }, STOPS);
      }
      const metadata = { [CHANGE_METADATA.requiresRow]: "true", [CHANGE_METADATA.oldRow]: undefined };
      return message.with({ metadata });
    }

    if (before === "matched" || (before === "unknown" && event.oldRow === undefined)) return message;
    // A row without a key is found by its values, so the target has none that the filter hides.
    if (before === "hidden" && (this.isCertain || (event.isRowKey && this.isRepeatable))) return asInsert(message);

    // The target may have the row, so a changed key must still remove it. Only a sink can need the old values for that.
    return this.setup.targetAppliesChanges
      ? message
      : message.with({ metadata: { [CHANGE_METADATA.oldRow]: undefined } });
  }

  /** Deletes a row that the target may have. */
  private remove(message: Message, event: ChangeEvent, before: Before): Message | undefined {
    const { targetAppliesChanges } = this.setup;

    // A sink can need the old row to find a document, as with `id_field`. That of a hidden row could find another one.
    if (targetAppliesChanges && before === "hidden" && this.isCertain) return undefined;
    return asDelete(message, event, targetAppliesChanges && before === "matched");
  }

  /** Whether the result for an old row shows what the target has. */
  private get isCertain(): boolean {
    return this.isRepeatable && this.setup.isFirstHand;
  }

  /** Whether the expression reads only a key that the update keeps, so that the row matched before too. */
  private isDecidedByKey({ key, previousKey }: ChangeEvent): boolean {
    const fields = parseRowObject(key);
    return this.isRepeatable && previousKey === undefined && fields !== undefined && this.canEvaluate(fields);
  }

  private canEvaluate(fields: JsonObject): boolean {
    return !this.readsWholeRow && this.columns.every((name) => fields.has(name));
  }

  /** An earlier step, such as a lookup, may have added a field to the new row only. */
  private evaluate(message: Message, row: JsonObject | undefined): Before {
    if (!row) return "unknown";

    if (this.test(message.with({ payload: writeJson(row) }))) return "matched";
    return this.canEvaluate(row) ? "hidden" : "unknown";
  }

  private test(message: Message): boolean {
    return this.setup.predicate.test(batchOf([message])).matched.length > 0;
  }
}
