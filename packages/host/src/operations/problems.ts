import { type DocumentProblem, renderProblem } from "@mqb/config";
import { formatPath } from "@mqb/core";
import * as z from "zod";
import { isMissingPlugin } from "../configuration/load.ts";
import type { HostContext } from "../context.ts";
import { verbatim } from "../operation.ts";
import { withInstallCommands } from "../plugins/install-command.ts";

export const documentInput = z
  .string()
  .optional()
  .describe("A YAML or JSON configuration to use instead of the host's. It cannot list plugins or expand variables.");

export const routesInput = z.array(z.string()).default([]).describe("Route names. Default: all enabled routes.");

export const problemSchema = z.object({
  level: z.enum(["error", "warning", "note"]),
  code: verbatim(z.string()),
  path: z.string(),
  source: z.string(),
  line: z.number().describe("From 1, or 0 if the source is not text"),
  column: z.number(),
  message: z.string(),
  hint: z.string().optional(),
  missing_plugin: z.boolean().describe("Installing a package solves the problem"),
  text: verbatim(z.string()).describe("The location, message and hint on one line"),
  excerpt: verbatim(z.string()).describe("The source line with a marker below it, or an empty string"),
});

export type Problem = z.output<typeof problemSchema>;

export function toProblems(problems: readonly DocumentProblem[], folder: string, context: HostContext): Problem[] {
  const { redactor, environment } = context;
  return problems.map((problem) => {
    const { level, code, at } = problem;
    // Redact before rendering, because a malformed URL would otherwise hide the text that follows it.
    const message = redactor.text(problem.message);
    const hint = problem.hint && { hint: withInstallCommands(redactor.text(problem.hint), environment, folder) };
    const source = { ...at.source, name: redactor.text(at.source.name) };
    const excerpt = problem.excerpt && { excerpt: { ...problem.excerpt, line: redactor.text(problem.excerpt.line) } };
    const path = redactor.json(problem.path);
    const redacted = { ...problem, message, ...hint, ...excerpt, path, at: { ...at, source } };
    const text = renderProblem(redacted);
    return {
      level,
      code,
      path: formatPath(path),
      source: source.name,
      line: at.line,
      column: at.column,
      message,
      ...hint,
      missing_plugin: isMissingPlugin(problem),
      text,
      excerpt: renderProblem(redacted, { frame: true }).slice(text.length + 1),
    };
  });
}
