import {
  type CheckContext,
  type Clock,
  defineMiddleware,
  type Diagnostic,
  inputStage,
  type MessageBatch,
  type OpenContext,
  sessionKey,
  type Stage,
  systemClock,
  Template,
  templateParts,
} from "@mqb/sdk";
import { withMetadata } from "@mqb/sdk/unstable";
import * as z from "zod";
import { errors } from "./errors.ts";

const KEY = "mqb.id";
const WARNED = sessionKey("warned about missing ids");

export const idSchema = z.string({ error: "expected a string, the template of the id" }).meta({
  description: "Template for the id. A message that lacks one of its values gets no id.",
  examples: ["${payload:order_id}", "${metadata:tenant}/${payload:id}"],
  "x-mqb-field-name": true,
  "x-mqb-template": "required",
});

export type IdConfig = z.input<typeof idSchema>;

export const id = defineMiddleware({
  description: "Sets the metadata `mqb.id` to an id that is stable across redeliveries",
  schema: idSchema,
  readOnly: true,
  effects: (text) => ({ writes: { "metadata:mqb.id": templateParts(text) } }),
  preservesPayload: true,
  unsafeBufferReuse: true,
  input: inputStage(open),
  check,
});

/** Sets the metadata `mqb.id` on each message for which all template values exist. */
function open(text: string, context: OpenContext): Stage {
  const template = templateOf(text, context.clock);
  return {
    process(batch) {
      const idOf = idsOf(batch, template, context);
      if (!idOf) return { batch };
      const withIds = withMetadata(batch, (index) => {
        const value = idOf(index);
        return value === undefined ? undefined : new Map(batch.metadata(index)).set(KEY, value);
      });
      return { batch: withIds };
    },
  };
}

/** Returns a function from index to id, or undefined if no message has an id. Deterministic ids are rendered lazily. */
function idsOf(
  batch: MessageBatch,
  template: Template,
  context: OpenContext,
): ((index: number) => string | undefined) | undefined {
  const lazy = template.repeatable;
  const ids = lazy ? undefined : new Array<string | undefined>(batch.length);
  let missing = 0;
  for (let i = 0; i < batch.length; i++) {
    if (ids) ids[i] = template.resolve(batch, i);
    if (ids ? ids[i] === undefined : !template.resolves(batch, i)) missing += 1;
  }
  if (missing > 0) warnMissing(missing, context);
  if (missing === batch.length) return undefined;
  return (index) => (ids ? ids[index] : template.resolve(batch, index));
}

/** Warns once per route, because such messages usually recur. */
function warnMissing(count: number, { log, session }: OpenContext): void {
  const text = `${count} message(s) got no ${KEY}: a template value is missing`;
  log[session.first(WARNED) ? "warn" : "debug"](text);
}

/** @throws A `config` error if the template is not valid for ids. */
function templateOf(text: string, clock: Clock): Template {
  const template = new Template(text, { clock, env: process.env, counter: { next: 0 } });
  if (template.constant !== undefined) throw errors.ID_CONSTANT({ template: text });
  return template;
}

function check(text: string, _: CheckContext): Diagnostic[] {
  if (templateOf(text, systemClock).repeatable) return [];
  return [
    {
      level: "warning",
      path: [],
      code: "MQB_STANDARD_ID_UNSTABLE",
      message: `the template "${text}" produces a different id each time a message is read`,
      hint: "use only `payload`, `metadata` and `message` tokens",
    },
  ];
}
