import { isTemplate, type MessageBatch, type MiddlewareContext, Template } from "@mqb/sdk";
import type { Attributes } from "@opentelemetry/api";

/** What spans report about the endpoint that the middleware wraps. */
export interface TracedEndpoint {
  readonly attributes: Attributes;
  /** Set if each message has its own destination. */
  destinationOf?(batch: MessageBatch, index: number): string | undefined;
}

/** Reads only the names that the endpoint declares, because any other option may be a secret. */
export function describeEndpoint({ endpoint, side, clock, redact }: MiddlewareContext<unknown>): TracedEndpoint {
  const { system = endpoint.type, destination, group } = endpoint.hints?.messaging ?? {};
  const attributes: Attributes = { "messaging.system": system };
  if (group && side === "input") attributes["messaging.consumer.group.name"] = group;
  if (!destination) return { attributes };

  const isPerMessage = side === "output" && isTemplate(destination);
  const key = isPerMessage ? "messaging.destination.template" : "messaging.destination.name";
  attributes[key] = redact?.(destination) ?? destination;

  // A middleware between this one and the sink could change or mask the values that the template reads.
  const seesFinalMessage = endpoint.middlewares.every(({ effects }) => effects && !effects.writes);
  if (!isPerMessage || !seesFinalMessage) return { attributes };

  const template = new Template(destination, { clock, env: process.env, counter: { next: 0 } });
  if (!template.repeatable) return { attributes };
  return {
    attributes,
    destinationOf(batch, index) {
      try {
        return template.resolve(batch, index);
      } catch {
        // The sink rejects this message. Throwing here would fail its whole batch.
        return undefined;
      }
    },
  };
}
