// A dead letter is older than the messages that followed it. In a target that replaces records by key, a replay therefore
// only inserts, unless it is forced.

import { formatPath, type ResolvedEndpoint, type RoutePlan } from "@mqb/core";
import {
  ACCEPTED,
  failed,
  findMqbError,
  isMap,
  type OpenContext,
  type Outcome,
  type OutputCapabilities,
  type Publisher,
} from "@mqb/core/plugin";
import { wrapPublisher } from "@mqb/sdk";
import { ONLY_INSERTS, type ReplayEffect, replayErrors } from "@mqb/sdk/commands";
import { CHANGE_METADATA } from "@mqb/sdk/tables";

/** A sink that can replace a stored record, as it is in the route's plan. */
interface KeyedSink {
  readonly effect: ReplayEffect;
  readonly capabilities: OutputCapabilities;
}

/** The sinks of a target and its branches that replace records by key. */
export class KeyedSinks {
  private readonly plan: RoutePlan;
  /** By config path. */
  private readonly sinks = new Map<string, KeyedSink>();

  constructor(plan: RoutePlan, target: ResolvedEndpoint) {
    this.plan = plan;
    this.collect(target);
  }

  get isEmpty(): boolean {
    return this.sinks.size === 0;
  }

  /** Returns an endpoint of the target as a replay opens it. Without `force`, it changes no stored record. */
  adapt(endpoint: ResolvedEndpoint, force: boolean): ResolvedEndpoint {
    const sink = this.sinks.get(formatPath(endpoint.path));
    if (!sink) return endpoint;

    // A replay has no source, from which a sink would learn that it applies changes or upserts the rows of a cursor.
    const { definition, config, label } = endpoint;
    const { appliesChanges, storesPositions } = sink.capabilities;
    const source = this.plan.input.input;
    const routeInput = source.rereadsRows && !storesPositions ? source : undefined;
    const options = appliesChanges && isMap(config) ? { ...config, apply_changes: true } : config;

    const open = async (_config: unknown, given: OpenContext): Promise<Publisher> => {
      const context = { ...given, routeInput };
      if (force) return await definition.output!.open(options, context);
      if (sink.effect === "overwrites") return holdingAll(label);

      context.session.set(ONLY_INSERTS, true);
      const publisher = await definition.output!.open(options, context);
      return appliesChanges ? holdingChanges(publisher, label) : publisher;
    };
    return { ...endpoint, definition: { ...definition, output: { ...definition.output!, open } } };
  }

  private collect({ definition, config, path, output, children, middlewares }: ResolvedEndpoint): void {
    if (!output) return;

    // The endpoints of middlewares receive other messages, such as lookups and new dead letters.
    const ofMiddlewares = new Set(middlewares.flatMap((middleware) => middleware.children));
    for (const child of children) if (!ofMiddlewares.has(child)) this.collect(child);
    if (definition.structural) return;

    const capabilities = (middlewares[0]?.below ?? output) as OutputCapabilities;
    const { idempotent } = capabilities;
    // A step such as `debezium` also declares `appliesChanges`, because the readers of its sink apply what it writes.
    const replaces = output.appliesChanges || (idempotent && (idempotent.values?.length ?? 0) > 0);
    const declared = definition.commands?.replayEffect?.(config, this.plan.input.input);
    const effect = declared ?? (replaces ? "overwrites" : undefined);
    if (effect) this.sinks.set(formatPath(path), { effect, capabilities });
  }
}

/** Whether a letter has failed because it could overwrite a newer record. */
export function isHeld(error: unknown): boolean {
  return findMqbError(error, ({ code }) => code === replayErrors.MAY_OVERWRITE.code) !== undefined;
}

function holdingAll(target: string): Publisher {
  const held = failed(replayErrors.MAY_OVERWRITE({ target, reason: "this target cannot tell whether its key exists" }));
  return { send: async (batch) => new Array<Outcome>(batch.length).fill(held), close: async () => {} };
}

/** A missing key does not make a change event safe, because a later event may have deleted its row. */
function holdingChanges(inner: Publisher, target: string): Publisher {
  const held = failed(
    replayErrors.MAY_OVERWRITE({ target, reason: "later changes may have updated or deleted its row" }),
  );
  return wrapPublisher(inner, {
    async send(batch, signal) {
      const indices = Uint32Array.from({ length: batch.length }, (_, index) => index);
      const ordinary = indices.filter((index) => !batch.metadata(index).has(CHANGE_METADATA.operation));
      const written = ordinary.length > 0 ? await inner.send(batch.select(ordinary), signal) : undefined;

      const outcomes = new Array<Outcome>(batch.length).fill(held);
      for (const [i, index] of ordinary.entries()) outcomes[index] = written?.[i] ?? ACCEPTED;
      return outcomes;
    },
  });
}
