import { resolve } from "node:path";
import { isMap, type RoutePlan } from "@mqb/core";
import type { HostContext } from "../context.ts";
import { hostErrors } from "../errors.ts";
import { endpointsOf } from "./plan.ts";

/**
 * Calls a synchronous function with an empty `process.env`. Plugins resolve variables when they validate their options,
 * in any syntax, and their errors would reveal the values.
 */
export function withoutEnvironment<T>(work: () => T): T {
  const { env } = process;
  process.env = {};
  try {
    return work();
  } finally {
    process.env = env;
  }
}

/** @throws A `config` error if starting the route would import a module. */
export function rejectCode({ handler }: RoutePlan): void {
  if (!handler) return;
  const message = "a handler loads code, so it is allowed only in the server's configuration file";
  throw hostErrors.INVALID_INPUT({ message });
}

const STDIO_PATH = /^\/(?:dev\/std(?:in|out)|(?:dev|proc\/self)\/fd\/[01])$/;

/** @throws A `config` error if the route uses standard input or output while the front end has reserved them. */
export function checkStdio(plan: RoutePlan, { reservesStdio, cwd }: HostContext): void {
  if (!reservesStdio) return;
  for (const { type, config } of endpointsOf(plan)) {
    const path = type === "file" && isMap(config) ? config["path"] : undefined;
    if (typeof path === "string" && STDIO_PATH.test(resolve(cwd, path)))
      throw hostErrors.INVALID_INPUT({ message: `${path} is reserved for the server's protocol: use a file instead` });
  }
}
