import type { Registry } from "@mqb/core";
import type { Consumer, EndpointDefinition, MessageBatch, Publisher } from "@mqb/core/plugin";

export interface DryRunObserver {
  /** Called with the messages of the source, before any middleware. */
  read(batch: MessageBatch): void;
  /** Called instead of the sink at `path`. */
  written(batch: MessageBatch, path: string, type: string): void;
}

type Registered<D> = { readonly name: string; readonly plugin: string; readonly definition: D };

/**
 * Wraps a registry so that the route's source reports to the observer, and sinks only report to it. Structural endpoints
 * are unchanged. The read-only bridge prevents the side effects of sources, middlewares and stores.
 */
export function dryRunRegistry(registry: Registry, observer: DryRunObserver): Registry {
  return {
    ...registry,
    endpoint: (name) => {
      const found = registry.endpoint(name);
      return found && { ...found, definition: intercept(found, observer) };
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
              observed(await input.open(config, context), context.path === "input" ? observer : undefined),
          },
        }
      : {}),
    ...(output
      ? {
          output: {
            ...output,
            readOnly: true,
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

function observed(inner: Consumer, observer: DryRunObserver | undefined): Consumer {
  return {
    async receive(max, signal) {
      const delivery = await inner.receive(max, signal);
      observer?.read(delivery.batch);
      return delivery;
    },
    close: () => inner.close(),
    ...(inner.status ? { status: () => inner.status!() } : {}),
  };
}
