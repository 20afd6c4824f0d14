/** Applies `edit` to a batch, and to the metadata of its messages, which for a change event has parts of its row. */
import { collectBytes, type JsonValue, writeJson } from "@mqb/json";
import { batchOf, Message, type MessageBatch, type MiddlewareContext, type Stage, type StageResult } from "@mqb/sdk";
import { CHANGE_METADATA } from "@mqb/sdk/tables";
import { BatchEditor, ChangeStep, payloadOrigin, type RowStep } from "@mqb/sdk/unstable";
import { omittedFields, setUnchanged } from "../omitted.ts";
import { type Copies, renameJsonNulls } from "../renames.ts";
import { fieldChanges } from "./describe.ts";
import { type Edited, Editor, NeedsOmitted } from "./editor.ts";
import { MetadataHider } from "./hide-metadata.ts";
import { keyFieldOf, recomputes } from "./key-fields.ts";
import type { EditSettings } from "./options.ts";
import { renamedField } from "./rename.ts";

export function editStage(settings: EditSettings, context: MiddlewareContext<unknown>): Stage {
  const editor = new Editor(settings, context);
  // Events and their keys come in between, and would make the first editor scan its batch again.
  const eventEditor = new Editor(settings, context);
  // A masked key would still look like one to a later route, which would merge different rows.
  const requiresKey = context.routeInput?.changes === true || settings.mask.length > 0;
  const step = new ChangeStep(rowStep(eventEditor, settings, requiresKey), context);
  step.checkAtStartup();
  const hides = settings.hash.length + settings.mask.length > 0 || settings.record_key === "hash";
  const hider = hides ? new MetadataHider(settings, context) : undefined;
  const copiesOf = copiesOfField(settings);

  function editEvent(event: Message): Message {
    const metadata = step.follow(event);
    renameJsonNulls(metadata, copiesOf);

    let edited: Edited;
    let payload: Uint8Array;
    try {
      edited = eventEditor.edit(batchOf([event]), 0, omittedFields(event.metadata, event.payload));
      payload = payloadOf(eventEditor);
    } catch (error) {
      if (error instanceof NeedsOmitted) throw step.needsOmitted(error.message);
      const withoutRow = step.payloadWithoutRow(metadata);
      if (withoutRow === undefined) throw error;
      edited = { hidden: [], unchanged: [], metadata: [] };
      payload = Buffer.from(withoutRow);
    }
    setUnchanged(metadata, edited.unchanged);

    const hidesKey = hider && metadata.get(CHANGE_METADATA.key) !== event.metadata.get(CHANGE_METADATA.key);
    return withMetadata(new Message(payload, metadata, hidesKey ? hider.hideId(event.id) : event.id), edited);
  }

  /** Hides last, so that a key which the step sets is hidden too, and one that it replaces needs no hiding. */
  function withMetadata(message: Message, { metadata, hidden }: Edited): Message {
    const result = metadata.length === 0 ? message : message.with({ metadata });
    return hider?.mayHaveCopies(result.metadata, hidden) ? hider.apply(result, hidden) : result;
  }

  /** Returns the new message, or undefined if only the payload changes, which `editor` then holds. */
  function editMessage(batch: MessageBatch, index: number): Message | undefined {
    const metadata = batch.metadata(index);
    if (ChangeStep.isEvent(metadata)) return editEvent(ChangeStep.complete(batch.at(index)));

    const edited = editor.edit(batch, index);
    if (edited.metadata.length === 0 && !hider?.mayHaveCopies(metadata, edited.hidden)) return undefined;
    return withMetadata(batch.at(index).with({ payload: payloadOf(editor) }), edited);
  }

  const batchEditor = new BatchEditor();
  return {
    process(batch) {
      const decoded = new Map<number, Uint8Array>();
      const result = batchEditor.run(batch, (index, _bytes, _start, _end, out) => {
        const message = editMessage(batch, index);
        const payload = message ? message.payload : editor.untouched;
        if (payload) out.put(payload);
        else editor.write(out);

        if (payload && payloadOrigin(payload)) decoded.set(index, payload);
        return message;
      });
      return decoded.size === 0 ? result : withPayloads(result, decoded);
    },
  };
}

/** Puts unchanged payloads back in place of their copies, which do not know the Avro or Protobuf that they were decoded from. */
function withPayloads(result: StageResult, payloads: ReadonlyMap<number, Uint8Array>): StageResult {
  const messages = Array.from(result.batch, (message, at) =>
    message.with({ payload: payloads.get(result.origins?.[at] ?? at) ?? message.payload }),
  );
  return { ...result, batch: batchOf(messages) };
}

function payloadOf(editor: Editor): Uint8Array {
  return editor.untouched ?? collectBytes((out) => editor.write(out));
}

function copiesOfField(settings: EditSettings): Copies {
  const { copiesOf } = fieldChanges(settings);
  return (field) => {
    const name = renamedField(settings, field);
    return copiesOf(name).length > 0 ? copiesOf(name) : [name];
  };
}

function rowStep(editor: Editor, settings: EditSettings, requiresKey: boolean): RowStep {
  const keyField = keyFieldOf(settings, editor.setters);
  return {
    name: "edit",
    // An output that only appends events can take a formula such as `lower(email)`.
    requiresKey: (column) => requiresKey && !recomputes(settings, editor.setters, column),
    lostColumn: (columns) => columns.find((column) => keyField(column, columns) === undefined),

    mapKey(key, event) {
      const columns = [...key.keys()];
      const fields = columns.map((column) => keyField(column, columns));
      const names = fields.filter((name) => typeof name === "string");
      const edited = names.length > 0 ? editor.editKey(event.with({ payload: writeJson(key) }), names) : key;

      const members = columns.map((column, at): [string, JsonValue] => {
        const name = fields[at];
        return typeof name === "string" ? [name, edited.get(name) ?? null] : [column, key.get(column) ?? null];
      });
      return new Map(members);
    },

    mapRow(row) {
      try {
        editor.edit(batchOf([row]), 0);
        return payloadOf(editor);
      } catch {
        return undefined;
      }
    },
  };
}
