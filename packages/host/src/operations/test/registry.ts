import type { Registry } from "@mqb/core";
import {
  batchOf,
  type Consumer,
  type Disposition,
  type EndpointDefinition,
  endOfInput,
  type Message,
  type MessageBatch,
  type Outcome,
} from "@mqb/core/plugin";
import { memoryStore } from "@mqb/state";
import { wrapStoringSteps } from "../storing-steps.ts";

/** Stands in for the systems of a route. */
export interface TestDouble {
  /** The messages of the source. Each is delivered once. */
  readonly input: Message[];
  settled(disposition: Disposition | undefined): void;
  write(batch: MessageBatch, path: string): readonly Outcome[] | undefined;
}

/** Wraps a registry so that no source, sink or state store is opened. Endpoints that only route messages are kept. */
export function testRegistry(registry: Registry, double: TestDouble): Registry {
  return {
    // These steps open their stores themselves, and use a temporary one in a read-only context.
    ...wrapStoringSteps(
      registry,
      ["messages", "totals"],
      (open) => (source, config, context) => open(source, config, { ...context, readOnly: true }),
    ),
    endpoint(name) {
      const found = registry.endpoint(name);
      return found && { ...found, definition: replace(found.definition, double) };
    },
    store(scheme) {
      const found = registry.store(scheme);
      if (!found) return found;
      const open: typeof found.definition.open = (url, ...rest) =>
        memoryStore.open(`memory:${encodeURIComponent(url)}`, ...rest);
      return { ...found, definition: { ...found.definition, open } };
    },
  };
}

function replace(definition: EndpointDefinition, double: TestDouble): EndpointDefinition {
  // `pin` and `reserve` would reach the real system.
  const { input, output, structural, pin: _pin, reserve: _reserve, ...rest } = definition;
  if (structural && definition.children) return definition;
  return {
    ...rest,
    ...(structural && { structural }),
    ...(input && {
      input: {
        ...input,
        capabilities: (config, context) => ({ ...input.capabilities(config, context), bounded: true }),
        // A source that is nested in a middleware or an output is empty.
        open: (_, { path }) => source(/^input(?!.*\.middlewares\[)/.test(path) ? double.input : [], double),
      },
    }),
    ...(output && {
      output: structural
        ? output
        : { ...output, open: (_, { path }) => ({ send: async (batch) => double.write(batch, path), close }) },
    }),
  };
}

function source(messages: Message[], double: TestDouble): Consumer {
  return {
    async receive() {
      const message = messages.shift();
      if (!message) throw endOfInput();
      return { batch: batchOf([message]), commit: async (dispositions) => double.settled(dispositions?.[0]) };
    },
    close,
  };
}

async function close(): Promise<void> {}
