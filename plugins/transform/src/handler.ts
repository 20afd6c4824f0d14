import { stat } from "node:fs/promises";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { type CommandResult, command, parseJson } from "@mqb/handlers";
import {
  ACCEPTED,
  batchOf,
  defineMiddleware,
  FILTERED,
  failed,
  type Handler,
  handlerEffects,
  inheritOrigin,
  kindOf,
  Message,
  type OpenContext,
  type Outcome,
  wrapPublisher,
} from "@mqb/sdk";
import * as z from "zod";
import { errors } from "./errors.ts";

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

export const handler = defineMiddleware<Settings>({
  description: "Calls a function of a TypeScript or JavaScript module for each message, and sends what it returns",
  schema: handlerSchema,
  loadsCode: true,
  readOnly: ({ pure }) => pure === true || "its code could have any effect; if it has none, set pure: true",
  effects: ({ deterministic }) => handlerEffects(deterministic ?? false),
  async output(inner, settings, context) {
    const handle = await load(settings, context);
    return wrapPublisher(inner, {
      unsafePrepareSend() {},
      async send(batch, signal) {
        const outcomes = new Array<Outcome>(batch.length).fill(FILTERED);
        const results: Message[] = [];
        const origins: number[] = [];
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
            const isRetryable = kindOf(cause, "retryable") === "retryable";
            const where = { file: settings.file, id: batch.id(index) };
            outcomes[index] = failed(isRetryable ? errors.HANDLER_FAILED(where, { cause }) : cause);
          }
        }
        if (results.length === 0) return outcomes;
        const sent = await inner
          .send(batchOf(results), signal)
          .catch((error: unknown) => results.map(() => failed(error)));
        for (const [at, index] of origins.entries()) outcomes[index] = sent?.[at] ?? ACCEPTED;
        return outcomes;
      },
    });
  },
});

/** A module may be unable to import mqb's packages, so the obvious `message.json()` must not round 64-bit ids. */
class ExactMessage extends Message {
  override json(): unknown {
    return parseJson(this);
  }
}

/** Imports the module once per run of the route, so that its state survives a reconnect. */
async function load({ file: name, export: key }: Settings, { baseDir, session }: OpenContext): Promise<Handler> {
  const loaded = session.get("handler") as Handler | undefined;
  if (loaded) return loaded;
  const exports = await importFile(resolve(baseDir, name)).catch((cause: unknown) => {
    throw errors.HANDLER_IMPORT({ file: name }, { cause });
  });
  const exported = exports[key ?? "default"];
  if (typeof exported !== "function") throw errors.HANDLER_EXPORT({ file: name, name: key ?? "default" });
  const handle = command(exported as (message: Message) => CommandResult);
  session.set("handler", handle);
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
