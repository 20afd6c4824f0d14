import { stat } from "node:fs/promises";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { type BatchHandler, type Handler, type HandlerModule, isMap } from "@mqb/core";
import { hostErrors } from "../errors.ts";

/**
 * Imports the handler of a route, which runs the top-level code of its module. A bridge calls this when the route starts.
 * @throws A `config` error if the module cannot be imported, or its export is not the declared kind of handler.
 */
export async function loadHandler(module: HandlerModule, baseDir: string): Promise<Handler | BatchHandler> {
  const { file, export: name, batch } = module;
  const exports = await importFile(resolve(baseDir, file)).catch((cause: unknown) => {
    throw hostErrors.HANDLER_IMPORT({ file }, { cause });
  });

  const exported = exports[name];
  if (typeof exported === "function")
    return batch ? { batch: exported as BatchHandler["batch"] } : (exported as Handler);

  if (!isBatchHandler(exported)) {
    const hint = "write export default function (message) { … }, or select another export with export";
    throw hostErrors.HANDLER_EXPORT({ file, name, problem: "is not a function" }, { hint });
  }
  if (!batch)
    throw hostErrors.HANDLER_EXPORT({ file, name, problem: "is a batch handler" }, { hint: "set batch: true" });
  return exported;
}

function isBatchHandler(value: unknown): value is BatchHandler {
  return isMap(value) && typeof value["batch"] === "function";
}

/** Bypasses the module caches, so that a restarted route sees a modified file. */
async function importFile(path: string): Promise<Record<string, unknown>> {
  const { href } = pathToFileURL(path);
  const { mtimeMs } = await stat(path);
  if (!/\.[cm]?ts$/i.test(path)) return (await import(`${href}?modified=${mtimeMs}`)) as Record<string, unknown>;

  const { createJiti } = await import("jiti");
  return await createJiti(href, { moduleCache: false, fsCache: false }).import(path);
}
