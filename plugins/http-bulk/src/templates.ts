/** Compiles the templates of request paths and entries. */
import { type Clock, type MessageBatch, Template } from "@mqb/sdk";
import { type Api, isIndexName } from "./api.ts";
import type { Upsert } from "./config.ts";

export interface ConvertContext {
  readonly clock: Clock;
  readonly target: string;
}

export type Render = (batch: MessageBatch, index: number) => string;

/** Compiles a template that rejects a message if one of its values is missing. */
function required(
  text: string,
  { clock, target }: ConvertContext,
  encode?: (value: string) => string | undefined,
): Render {
  const options = {
    clock,
    env: process.env,
    counter: { next: 0 },
    syntax: "query" as const,
    ...(encode && { encode }),
  };
  const template = new Template(text, options);
  const { constant } = template;
  return (batch, index) => {
    const rendered = constant ?? template.resolve(batch, index);
    if (rendered !== undefined) return rendered;
    throw template.missingValue(batch, index, target, "its request");
  };
}

/** Compiles a request path. A message value cannot leave its path segment or query parameter. */
export function compilePath(path: string, api: Api, context: ConvertContext): Render {
  const encode = (value: string) => {
    if (!isSegment(value) || (api.product && !isIndexName(value))) return undefined;
    // A table's name is qualified, and Meilisearch does not allow a dot.
    return encodeURIComponent(api.product?.name === "meilisearch" ? value.replaceAll(".", "_") : value);
  };
  const escaped = path.replace(/\$\{[^}]*\}|[^!-~]+/g, (part) => (part.startsWith("${") ? part : encodeURI(part)));
  return required(escaped, context, encode);
}

export function isSegment(text: string): boolean {
  return !/^\.{0,2}$|\p{Surrogate}/u.test(text);
}

/** Compiles the text before and after the payload. Without `after`, the entry does not contain the payload. */
export function compileWrapper(
  { action, document }: Upsert,
  context: ConvertContext,
): { before: Render; after?: Render } {
  const line = (text: string) => text.trim().replace(/[\r\n]/g, " ");
  const [before = "", after] = line(document ?? "{document}").split("{document}");
  const options = { clock: context.clock, env: process.env, counter: { next: 0 }, syntax: "json" as const };
  const lenient = (text: string): Render => {
    const template = new Template(text, options);
    return (batch, index) => template.render(batch, index);
  };
  const first = action == null ? () => "" : required(`${line(action)}\n`, context);
  const head = lenient(before);
  return {
    before: (batch, index) => first(batch, index) + head(batch, index),
    ...(after !== undefined && { after: lenient(after) }),
  };
}
