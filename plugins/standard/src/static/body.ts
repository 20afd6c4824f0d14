import type { Clock } from "@mqb/sdk";
import { Template } from "@mqb/sdk";
import type { StaticSettings } from "./config.ts";

export interface BodyOptions {
  /** Encode the rendered body as a JSON string, which makes escaping its tokens unnecessary. */
  readonly encode: boolean;
  readonly clock: Clock;
  readonly counter: { next: number };
}

/** The template of a static endpoint's body. Throws a `config` error. */
export function bodyTemplate({ body, metadata }: StaticSettings, { encode, clock, counter }: BodyOptions): Template {
  return new Template(body, { json: !encode && isJson(metadata), clock, counter, env: process.env });
}

function isJson(metadata: Readonly<Record<string, string>>): boolean {
  return Object.entries(metadata).some(([key, value]) => key.toLowerCase() === "content-type" && /json/i.test(value));
}
