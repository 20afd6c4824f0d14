import type { MessageBatch, Template } from "@mqb/sdk";
import type { Compile } from "./request.ts";

/** Everything before the first `?` that is not inside a token. */
const PATH_PART = /^(?:\$\{[^}]*\}|[^?])*/;

/** The `http_path` template. A message value stays within its path segment or query parameter. */
export class HttpPathTemplate {
  private readonly path: Template;
  private readonly query: Template;

  constructor(text: string, compile: Compile) {
    const [path] = PATH_PART.exec(text)!;
    this.path = compile(path, { encode: (value) => (value === "" ? undefined : percentEncode(value)) });
    this.query = compileHttpQuery(text.slice(path.length), compile);
  }

  /** False if a value in the path is missing or empty: `/users/` is a different resource from `/users/7`. */
  resolves(batch: MessageBatch, index: number): boolean {
    return this.path.resolves(batch, index);
  }

  render(batch: MessageBatch, index: number): string {
    return this.path.render(batch, index) + this.query.render(batch, index);
  }
}

export function compileHttpQuery(text: string, compile: Compile): Template {
  return compile(text, { encode: percentEncode });
}

function percentEncode(value: string): string {
  // The round trip replaces lone surrogates, for which encodeURIComponent throws.
  return encodeURIComponent(Buffer.from(value).toString());
}
