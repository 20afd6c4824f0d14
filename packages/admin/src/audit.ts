import { isMap, type Logger } from "@mqb/core/plugin";
import type { Host } from "@mqb/host";
import type { MiddlewareHandler } from "hono";
import type { AccessEnv } from "./access.ts";

/** The counts and enumerations of a result that tell what an operation has changed. */
const RESULT_FIELDS = ["replayed", "discarded", "failed", "outcome"];

/**
 * Logs one line for each request of an operation that changes something, also if it fails or is forbidden.
 * The line has no text that the client chose, because a payload, a search or an error may contain a secret.
 */
export function audit(operation: string, host: Host, parent: Logger): MiddlewareHandler<AccessEnv> {
  const log = parent.module?.("audit") ?? parent;
  return async (c, next) => {
    // The address is gone once the client has disconnected.
    const address = c.env.incoming.socket.remoteAddress;
    await next();

    const { input, result, replica } = c.var;
    const fields: Record<string, unknown> = { route: knownRoute(input, host), address, replica, status: c.res.status };
    if (isMap(input) && input["force"] === true) fields["force"] = "true";
    if (c.error) fields["code"] = host.reportError(c.error).code;
    for (const name of RESULT_FIELDS) fields[name] = isMap(result) ? result[name] : undefined;

    const scalars = Object.entries(fields).filter(
      ([, value]) => typeof value === "string" || typeof value === "number",
    );
    log.info(`audit: ${operation}`, Object.fromEntries(scalars));
  };
}

function knownRoute(input: unknown, { supervisor }: Host): string | undefined {
  const name = isMap(input) ? (input["route"] ?? input["name"]) : undefined;
  if (typeof name !== "string") return undefined;
  try {
    supervisor.get(name);
    return name;
  } catch {
    return undefined;
  }
}
