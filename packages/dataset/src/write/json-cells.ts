import { compileBatchFields, FieldKind, isValidJson, spliceFields } from "@mqb/json";
import { batchOf, type Message, type MessageBatch, type OpenContext, type Publisher, wrapPublisher } from "@mqb/sdk";
import { CHANGE_METADATA, JSON_NULLS, type TableDescription } from "@mqb/sdk/tables";

/**
 * For a CSV target behind a SQL source: writes a string of a JSON column with its quotes if it would otherwise be read back as
 * another JSON value, as `123` would.
 */
export function withJsonCells(inner: Publisher, format: string | null | undefined, context: OpenContext): Publisher {
  if (format !== "csv" || !context.routeInput?.metadataKeys?.includes(JSON_NULLS)) return inner;

  // Calls can overlap, and keep their order by waiting for the same promise.
  let quoting: Promise<(batch: MessageBatch) => MessageBatch> | undefined;
  return wrapPublisher(inner, {
    async send(batch, signal) {
      quoting ??= context.tables.describeInput().then(quoterFor);
      const quote = await quoting.catch((error: unknown) => {
        quoting = undefined;
        throw error;
      });
      return inner.send(quote(batch), signal);
    },
    // The announced batch may not be the one that is written.
    unsafePrepareSend() {},
  });
}

function quoterFor(tables: readonly TableDescription[]): (batch: MessageBatch) => MessageBatch {
  const columns = tables.flatMap(({ name: table, columns }) =>
    columns.filter(({ type }) => type.kind === "json" && !type.serialized).map(({ name }) => ({ table, name })),
  );
  if (columns.length === 0) return (batch) => batch;

  const fields = compileBatchFields(columns.map(({ name }) => [name]));
  const quoted = (batch: MessageBatch, index: number): Message | undefined => {
    fields.select(batch, index);
    const edits = columns.flatMap(({ table, name }, field) => {
      const text = fields.kind(field) === FieldKind.string ? fields.text(field) : undefined;
      if (text == null || !isValidJson(Buffer.from(text))) return [];
      if (tables.length > 1 && batch.metadata(index).get(CHANGE_METADATA.table) !== table) return [];
      return [{ path: [name], value: Buffer.from(JSON.stringify(JSON.stringify(text))) }];
    });
    if (edits.length === 0) return undefined;

    const message = batch.at(index);
    return message.with({ payload: spliceFields(message.payload, 0, message.payload.length, edits) });
  };

  return (batch) => {
    const changed = Array.from({ length: batch.length }, (_, index) => quoted(batch, index));
    return changed.some(Boolean) ? batchOf(changed.map((message, index) => message ?? batch.at(index))) : batch;
  };
}
