import { createHash } from "node:crypto";
import { withoutSecrets } from "@mqb/config";
import { createBridge, type Registry, type RoutePlan } from "@mqb/core";
import { silentLogger } from "@mqb/core/plugin";
import type { Checkpoint } from "@mqb/sdk";
import { fingerprint } from "../../configuration/fingerprint.ts";
import type { HostContext } from "../../context.ts";
import { hostErrors } from "../../errors.ts";

type Endpoint = Readonly<Record<string, unknown>>;

/** Where the position of a copy is stored. `native`: by the source itself, such as a consumer group. */
export type ResumeKind = "off" | "native" | "cursor" | "external-checkpoint";

export interface Resumed {
  readonly input: Endpoint;
  readonly kind: ResumeKind;
}

export interface CopyKey {
  readonly source: unknown;
  readonly destination: unknown;
  readonly filter: string | undefined;
}

/**
 * The id under which a copy stores its position. It depends on the source, destination and filter, but not on their
 * secrets, so that rotating a password keeps the position.
 */
export function copyIdentity({ source, destination, filter }: CopyKey, plan: RoutePlan): string {
  const identity = {
    source: withoutSecrets(source, plan, ["input"]),
    destination: withoutSecrets(destination, plan, ["output"]),
    ...(filter === undefined ? {} : { filter }),
  };
  const digest = createHash("sha256").update(fingerprint(identity)).digest("hex");
  return `copy-${digest.slice(0, 32)}`;
}

/**
 * The endpoint without its dead-letter middlewares and `recoveryFields`. A copy that adds one after a failure must keep its
 * position.
 */
export function withoutRecovery(output: Endpoint, registry: Registry): Endpoint {
  const { type, config, definition } = partsOf(output, registry);
  const fields = definition?.commands?.recoveryFields;
  const rest = fields && Object.fromEntries(Object.entries(config).filter(([name]) => !fields.includes(name)));
  return withoutDeadLetters(rest ? { ...output, [type]: rest } : output, registry);
}

export function withoutDeadLetters(output: Endpoint, registry: Registry): Endpoint {
  const { middlewares = [], ...endpoint } = output as { readonly middlewares?: readonly Endpoint[] };
  const isDeadLetter = (name: string): boolean => registry.middleware(name)?.definition.deadLetters === true;
  const others = middlewares.filter((middleware) => !Object.keys(middleware).some(isDeadLetter));
  return others.length === 0 ? endpoint : { ...endpoint, middlewares: others };
}

/**
 * Configures the input to store its position under `id`.
 * @throws A `config` error if the source cannot resume.
 */
export function resumeInput(input: Endpoint, id: string, output: Endpoint, registry: Registry): Resumed {
  const { type, config, definition } = partsOf(input, registry);
  if (type === "file" || !definition?.commands?.resume) throw hostErrors.RESUME_UNSUPPORTED({ source: type });
  const target = partsOf(output, registry);
  const resumed = definition.commands.resume(config, id, target.definition?.commands?.stateStore?.(target.config));
  return { input: { ...input, [type]: resumed }, kind: kindOf(config, resumed) };
}

/** Whether the source keeps a position even without `--resume`, as a database mirror does. */
export function resumesByDefault(input: Endpoint, registry: Registry): boolean {
  const { config, definition } = partsOf(input, registry);
  return definition?.commands?.resumesByDefault?.(config) ?? false;
}

/** Configures the input to neither read nor store a position. */
export function withoutPosition(input: Endpoint, registry: Registry): Endpoint {
  const { type, config, definition } = partsOf(input, registry);
  if (definition?.commands?.resume) return { ...input, [type]: definition.commands.resume(config, undefined) };
  const field = ["cursor_id", "checkpoint_store"].find((name) => Object.hasOwn(config, name));
  if (field !== undefined) throw hostErrors.NO_RESUME_UNSUPPORTED({ field });
  return input;
}

/** The stored position of a route's source, or `undefined` if it has none that can be read. The caller closes it. */
export function checkpointOf(plan: RoutePlan, registry: Registry, context: HostContext): Checkpoint | undefined {
  const { clock, baseDir, assertWritable } = context.bridgeOptions;
  const { openStore } = createBridge({ ...context.bridgeOptions, registry });
  const { service } = registry;
  const scope = { route: plan.name, log: silentLogger, clock, baseDir, openStore, assertWritable, service };
  return plan.input.definition.commands?.checkpoint?.(plan.input.config, scope);
}

export function partsOf(input: Endpoint, registry: Registry) {
  const [type = "", value] = Object.entries(input).find(([key]) => key !== "middlewares") ?? [];
  const config = typeof value === "object" && value !== null ? (value as Endpoint) : {};
  return { type, config, definition: registry.endpoint(type)?.definition };
}

function kindOf(before: Endpoint, after: Endpoint): ResumeKind {
  if (after === before) return "native";
  const isNew = (name: string): boolean => after[name] !== undefined && after[name] !== null;
  if (isNew("checkpoint_store")) return "external-checkpoint";
  return isNew("cursor_id") ? "cursor" : "native";
}
