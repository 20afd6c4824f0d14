import type { Registry } from "@mqb/core";
import type {
  Consumer,
  EndpointDefinition,
  InputCapabilities,
  MessageBatch,
  Publisher,
  StateEntry,
  StateStore,
  StateWrite,
  WriteResult,
} from "@mqb/core/plugin";

export interface DryRunObserver {
  /** Called with the messages of the source, before any middleware. */
  read(batch: MessageBatch): void;
  /** Called instead of the sink at `path`. */
  written(batch: MessageBatch, path: string, type: string): void;
}

type Registered<D> = { readonly name: string; readonly plugin: string; readonly definition: D };

/**
 * Wraps a registry so that sources are never acknowledged, sinks only report to the observer, and writes to state
 * stores stay in memory. Structural endpoints are unchanged.
 */
export function dryRunRegistry(registry: Registry, observer: DryRunObserver): Registry {
  return {
    ...registry,
    endpoint: (name) => {
      const found = registry.endpoint(name);
      return found && { ...found, definition: intercept(found, observer) };
    },
    store: (scheme) => {
      const found = registry.store(scheme);
      if (!found) return found;
      const { definition } = found;
      return {
        ...found,
        definition: { ...definition, open: async (...args) => overlay(await definition.open(...args)) },
      };
    },
  };
}

function intercept({ name, definition }: Registered<EndpointDefinition>, observer: DryRunObserver): EndpointDefinition {
  const { input, output, structural } = definition;
  if (structural) return definition;
  return {
    ...definition,
    ...(input
      ? {
          input: {
            ...input,
            open: async (config, context) =>
              unacknowledged(await input.open(config, context), context.path === "input" ? observer : undefined),
          },
        }
      : {}),
    ...(output
      ? {
          output: {
            ...output,
            open: (_, context): Publisher => ({
              send: async (batch) => {
                observer.written(batch, context.path, name);
                return undefined;
              },
              close: async () => {},
            }),
          },
        }
      : {}),
  };
}

/** Whether unacknowledged messages can be read again. */
export function isRereadable({ redelivery, stableIds, bounded, positions }: InputCapabilities): boolean {
  return redelivery === "durable" || positions === "replayable" || (bounded && stableIds);
}

function unacknowledged(inner: Consumer, observer: DryRunObserver | undefined): Consumer {
  return {
    async receive(max, signal) {
      const delivery = await inner.receive(max, signal);
      observer?.read(delivery.batch);
      return { ...delivery, batch: delivery.batch, commit: async () => {} };
    },
    close: () => inner.close(),
    ...(inner.status ? { status: () => inner.status!() } : {}),
  };
}

/** A store whose writes stay in memory. */
function overlay(store: StateStore): StateStore {
  const written = new Map<string, StateEntry | undefined>();
  let version = 0;
  const get = async (keys: readonly string[]): Promise<(StateEntry | undefined)[]> => {
    const stored = await store.getMany(keys);
    return keys.map((key, index) => (written.has(key) ? written.get(key) : stored[index]));
  };
  return {
    getMany: get,
    async putMany(writes: readonly StateWrite[]): Promise<WriteResult[]> {
      const results: WriteResult[] = [];
      for (const { expectedVersion, ...write } of writes) {
        const [current] = await get([write.key]);
        if (expectedVersion !== undefined && (current?.version ?? null) !== expectedVersion) {
          results.push({ type: "conflict", ...(current ? { current } : {}) });
          continue;
        }
        version += 1;
        const entry = { ...write, version: `dry-run-${version}` };
        written.set(write.key, entry);
        results.push({ type: "written", version: entry.version });
      }
      return results;
    },
    async deleteMany(keys) {
      for (const key of keys) written.set(key, undefined);
    },
    close: () => store.close(),
  };
}
