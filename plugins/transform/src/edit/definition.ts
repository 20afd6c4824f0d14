import { batchStage, defineMiddleware, type MessageBatch, Session, systemClock } from "@mqb/sdk";
import { listsAllFields } from "@mqb/sdk/unstable";
import { describe, withOptionalFields } from "./describe.ts";
import { Editor } from "./editor.ts";
import { keyFieldOf } from "./key-fields.ts";
import { rejectLiterals } from "./literals.ts";
import { type EditSettings, editSchema } from "./options.ts";
import { effects, onlyExpects, watchFields } from "./references.ts";
import { editStage } from "./stage.ts";

export const edit = defineMiddleware<EditSettings>({
  description:
    "Renames, sets, computes, converts, hashes, masks, removes and selects JSON fields, in this order, and sets metadata",
  schema: editSchema,
  readOnly: true,
  unsafeBufferReuse: true,
  effects,
  describe(table, settings, context) {
    const edited = {
      ...describe(withOptionalFields(table, settings), settings),
      ...(listsAllFields(table) && { isComplete: true }),
    };
    if (!context.routeInput?.changes) return edited;

    // The events keep their key even if it is computed, and a target without one could not apply them.
    const keyField = keyFieldOf(settings, new Editor(settings, context).setters);
    const key = table.primaryKey.map((name) => keyField(name, table.primaryKey));
    const isKept = key.length > 0 && key.every((name) => typeof name === "string" && edited.fields?.includes(name));
    return isKept ? { ...edited, primaryKey: key as string[] } : edited;
  },
  ...batchStage((settings: EditSettings, context) => ({
    ...(onlyExpects(settings) ? { process: (batch: MessageBatch) => ({ batch }) } : editStage(settings, context)),
    watch: watchFields(settings, context),
  })),
  commands: {
    examples: [
      {
        description: "Rename one field and remove another",
        command: "mqb copy products.csv 'renamed.jsonl|edit?rename.price=amount&remove=note'",
      },
      {
        description: "Compute a field, and convert one to a number",
        command: "mqb copy products.csv 'priced.jsonl|edit?compute.gross=price*1.5&compute.id=number(id)'",
      },
      {
        description: "Add a constant and the current time",
        command: "mqb copy products.csv 'tagged.jsonl|edit?set.source=shop&set.loaded_at=${gen:now}'",
      },
      {
        description: "Hash and mask personal data",
        command:
          "mqb copy customers.jsonl 'shared.jsonl|edit?hash=email&hash_key=${HASH_KEY}&mask=card&mask_keep_last=4'",
      },
    ],
    // A replay passes the validated options, in which an absent list is empty.
    conceals: (written) =>
      ["hash", "mask", "remove", "keep"].flatMap((option) => Object(written)[option] ?? []).length > 0,
    copy(written, { movesRecords }) {
      rejectLiterals(written);
      return movesRecords && Object(written).keep != null ? { on_omitted: "fail", ...Object(written) } : written;
    },
  },
  check(settings, context) {
    new Editor(settings, { ...context, clock: systemClock, session: new Session() });
    return [];
  },
});
