import type { Handler, Message } from "@mqb/core/plugin";
import { errors } from "./errors.ts";

export interface KindHandlerOptions {
  /** Handles messages whose kind is missing or has no handler. */
  readonly fallback?: Handler;
  /** Without a fallback: `fail` with a permanent error (default), `pass` the message through, or `drop` it. */
  readonly onUnknownKind?: "fail" | "pass" | "drop";
}

/** Creates a handler that dispatches on the `kind` metadata of each message. */
export function handlerByKind(handlers: Readonly<Record<string, Handler>>, options: KindHandlerOptions = {}): Handler {
  const byKind = new Map(Object.entries(handlers));
  const unknown = options.onUnknownKind ?? "fail";
  return (message: Message) => {
    const kind = message.metadata.get("kind");
    const handler = (kind === undefined ? undefined : byKind.get(kind)) ?? options.fallback;
    if (handler) return handler(message);
    if (unknown === "pass") return message;
    if (unknown === "drop") return undefined;
    throw errors.UNKNOWN_KIND({ kind, known: [...byKind.keys()] });
  };
}
