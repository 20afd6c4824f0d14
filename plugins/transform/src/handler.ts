import { stat } from "node:fs/promises";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { type CommandResult, command, parseJson } from "@mqb/handlers";
import {
  batchOf,
  defineMiddleware,
  failed,
  type Handler,
  handlerEffects,
  inheritOrigin,
  kindOf,
  Message,
  type OpenContext,
  outputStage,
  type Rejection,
  type Stage,
  sessionKey,
} from "@mqb/sdk";
import * as z from "zod";
import { errors, invalidConfig } from "./errors.ts";

const file = z
  .string()
  .min(1)
  .meta({
    description: "A TypeScript or JavaScript module, relative to the working directory.",
    examples: ["./enrich.ts"],
  });

const options = z.strictObject({
  file,
  export: z.string().min(1).nullish().meta({ description: "The name of the exported function.", default: "default" }),
  pure: z.boolean().nullish().meta({
    description: "The module changes nothing outside the process, so a dry run may call it.",
    default: false,
  }),
  deterministic: z.boolean().nullish().meta({
    description:
      "Declares that the result depends only on the message's payload and metadata, so that an output keyed by the result can be `effectively_once`.",
    default: false,
  }),
});

const handlerSchema = z
  .union([file, options], { error: "expected the path of a module, or an object with file" })
  .transform((value): z.output<typeof options> => (typeof value === "string" ? { file: value } : value));

/** The `handler` options as a user writes them. */
export type HandlerConfig = z.input<typeof handlerSchema>;
type Settings = z.output<typeof handlerSchema>;

const HANDLER = sessionKey<Handler>("handler");

export const handler = defineMiddleware<Settings>({
  description: "Calls a function of a TypeScript or JavaScript module for each message, and sends what it returns",
  schema: handlerSchema,
  loadsCode: true,
  readOnly: ({ pure }) => pure === true || "its code could have any effect; if it has none, set pure: true",
  effects: ({ deterministic }) => handlerEffects(deterministic ?? false),
  output: outputStage(open),
});

async function open(settings: Settings, context: OpenContext): Promise<Stage> {
  const handle = await load(settings, context);
  return {
    async process(batch, { signal }) {
      const results: Message[] = [];
      const origins: number[] = [];
      const rejected: Rejection[] = [];
      // Unlike a rejection under `on_error: fail`, these do not hold back later messages, which would interrupt `retry`.
      const retryable = new Map<number, Error>();
      for (let index = 0; index < batch.length; index++) {
        try {
          signal.throwIfAborted();
          const message = new ExactMessage(batch.payload(index), batch.metadata(index), batch.id(index));
          const result = await handle(message);
          if (!result) continue;
          results.push(inheritOrigin(result, message, context.routeInput?.originKeys));
          origins.push(index);
        } catch (cause) {
          // An unclassified error is named after the module; one with a kind keeps it.
          if (kindOf(cause, "retryable") !== "retryable") rejected.push({ index, error: cause });
          else retryable.set(index, errors.HANDLER_FAILED({ file: settings.file, id: batch.id(index) }, { cause }));
        }
      }
      return {
        batch: batchOf(results),
        origins: Uint32Array.from(origins),
        rejected,
        onSent: (outcomes) =>
          outcomes?.map((outcome, index) => (retryable.has(index) ? failed(retryable.get(index)) : outcome)),
      };
    },
  };
}

/** A module may be unable to import mqb's packages, so the obvious `message.json()` must not round 64-bit ids. */
class ExactMessage extends Message {
  override json(): unknown {
    return parseJson(this);
  }
}

/** Imports the module once per run of the route, so that its state survives a reconnect. */
async function load({ file: name, export: key }: Settings, { baseDir, session }: OpenContext): Promise<Handler> {
  const loaded = session.get(HANDLER);
  if (loaded) return loaded;
  const exports = await importFile(resolve(baseDir, name)).catch((cause: unknown) => {
    throw invalidConfig("handler", `cannot import the handler ${name}`, {
      cause,
      hint: "a relative path starts at the working directory",
    });
  });
  const exported = exports[key ?? "default"];
  if (typeof exported !== "function")
    throw invalidConfig("handler", `the export "${key ?? "default"}" of ${name} is not a function`, {
      hint: "write export default function (message) { … }, or select another export with export",
    });
  const handle = command(exported as (message: Message) => CommandResult);
  session.set(HANDLER, handle);
  return handle;
}

async function importFile(path: string): Promise<Record<string, unknown>> {
  const { href } = pathToFileURL(path);
  const { mtimeMs } = await stat(path);
  // The query makes a restarted route see a modified file.
  if (!/\.[cm]?ts$/i.test(path)) return (await import(`${href}?modified=${mtimeMs}`)) as Record<string, unknown>;
  const { createJiti } = await import("jiti");
  return await createJiti(href, { moduleCache: false, fsCache: false }).import(path);
}
