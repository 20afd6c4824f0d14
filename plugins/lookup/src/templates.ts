import type { OpenContext } from "@mqb/sdk";
import { Template, type TemplateOptions } from "@mqb/sdk";

/** Compiles a template. Throws a `config` error. */
export type Compile = (text: string, options?: Pick<TemplateOptions, "json" | "encode">) => Template;

/** Compiles one lookup's templates. `${gen:counter}` continues after a reconnect. */
export function compiler({ clock, session }: Pick<OpenContext, "clock" | "session">, lookup: string): Compile {
  const key = `counter of ${lookup}`;
  const counter = (session.get(key) as { next: number } | undefined) ?? { next: 0 };
  session.set(key, counter);
  return (text, options) => new Template(text, { ...options, clock, counter, env: process.env });
}
