import { type MessageBatch, systemClock, Template } from "@mqb/sdk";

/** Returns the template for the `key` of a route's handler or `retry`, which may be the name of a payload field. */
export function keyTemplate(key: string): string {
  return key.includes("${") ? key : `\${payload:${key}}`;
}

export const keys = {
  compile(key: string): (batch: MessageBatch, index: number) => string | undefined {
    const template = new Template(keyTemplate(key), { clock: systemClock, env: process.env, counter: { next: 0 } });
    return (batch, index) => template.resolve(batch, index);
  },
};
