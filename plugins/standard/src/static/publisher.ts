import type { Template } from "@mqb/sdk";
import { failed, Message, type Outcome, type Publisher, replied } from "@mqb/sdk";
import type { StaticSettings } from "./config.ts";

/** Replies to every message with the body. */
export function staticPublisher(template: Template, { raw, metadata }: StaticSettings): Publisher {
  const pairs = new Map(Object.entries(metadata));
  const encode = (text: string): Buffer => Buffer.from(raw ? text : JSON.stringify(text));
  const constant = template.constant === undefined ? undefined : encode(template.constant);
  return {
    async send(batch) {
      const outcomes = new Array<Outcome>(batch.length);
      for (let i = 0; i < batch.length; i++) {
        try {
          outcomes[i] = replied(new Message(constant ?? encode(template.render(batch, i)), pairs, batch.id(i)));
        } catch (error) {
          outcomes[i] = failed(error);
        }
      }
      return outcomes;
    },
    close: async () => {},
    status: () => ({ healthy: true, target: "static" }),
  };
}
