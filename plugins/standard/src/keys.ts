import { type MessageBatch, systemClock, Template } from "@mqb/sdk";

/** Compiles the `key` of a route's handler, which is a template or the name of a payload field. */
export const keys = {
  compile(key: string): (batch: MessageBatch, index: number) => string | undefined {
    const text = key.includes("${") ? key : `\${payload:${key}}`;
    const template = new Template(text, { clock: systemClock, env: process.env, counter: { next: 0 } });
    return (batch, index) => template.resolve(batch, index);
  },
};
