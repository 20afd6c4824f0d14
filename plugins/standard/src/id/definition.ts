import {
  type CheckContext,
  type Clock,
  type Diagnostic,
  defineMiddleware,
  systemClock,
  Template,
  templateParts,
} from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import * as z from "zod";
import { errors } from "../errors.ts";
import { idConsumer } from "./consumer.ts";

export const idSchema = z.string({ error: "expected a string, the template of the id" }).meta({
  description: "Template for the id. A message that lacks one of its values gets no id.",
  examples: ["${payload:order_id}", "${metadata:tenant}/${payload:id}"],
  "x-mqb-template": "required",
  "x-mqb-sets": ["mqb.id"],
});

export type IdConfig = z.input<typeof idSchema>;

export const id = defineMiddleware({
  description: "Sets the metadata `mqb.id` to an id that is stable across redeliveries",
  schema: idSchema,
  readOnly: true,
  effects: (text) => ({ writes: { "metadata:mqb.id": templateParts(text) } }),
  preservesPayload: true,
  unsafeBufferReuse: true,
  input: (inner, text, context) => idConsumer(inner, templateOf(text, context.clock), context),
  check,
});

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
