import { invalidUrl, type Target } from "@mqb/net/http-client";
import { type Clock, hasTokens, type MessageBatch, Template } from "@mqb/sdk";
import { encodePath } from "./target.ts";

/** Returns the encoded path and query for a message. */
export type PathTemplate = (batch: MessageBatch, index: number) => string;

/**
 * Compiles the path and query of a URL with `${…}` tokens. A value cannot leave its path segment or query parameter.
 * @returns `undefined` if the URL has no tokens.
 * @throws A `config` error for an invalid template.
 */
export function compilePath(url: string, { display }: Pick<Target, "display">, clock: Clock): PathTemplate | undefined {
  if (!hasTokens(url)) return undefined;
  const [, origin, path] = /^([^/]*\/\/[^/?]*)(.*)$/s.exec(url) ?? [];
  if (origin === undefined || hasTokens(origin)) throw invalidUrl(display, "only its path and query can be a template");
  const encode = (value: string) => (/^\.{0,2}$|\p{Surrogate}/u.test(value) ? undefined : encodeURIComponent(value));
  const template = new Template(path!.startsWith("/") ? path! : `/${path}`, {
    clock,
    env: process.env,
    counter: { next: 0 },
    encode,
  });
  return (batch, index) => {
    const resolved = template.resolve(batch, index);
    if (resolved !== undefined) return encodePath(resolved);
    throw template.missingValue(batch, index, display, "its URL");
  };
}
