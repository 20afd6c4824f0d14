import type { RE2JS } from "re2js";
import { loadRe2 } from "#load-re2";

/** A compiled regular expression, which takes time linear in the text. */
export type Pattern = RE2JS;

/** The remedy for a pattern that `compilePattern` rejects. */
export const PATTERN_HINT = "use the syntax of RE2, which has no lookaround and no backreferences";

/**
 * Compiles a regular expression that a user wrote. Use it instead of `new RegExp` for any text that a sender can choose:
 * JavaScript's engine backtracks, so one line could block the process. The first call loads the engine.
 *
 * @param syntax `javascript` is for a pattern whose syntax another standard defines, such as JSON Schema.
 * @throws A `SyntaxError` with the cause, but without the pattern, which may come from a message.
 */
export function compilePattern(source: string, syntax: "re2" | "javascript" = "re2"): Pattern {
  const { RE2JS: Engine, RE2JSSyntaxException } = loadRe2();
  try {
    return Engine.compile(syntax === "re2" ? source : Engine.translateRegExp(source));
  } catch (error) {
    if (!(error instanceof RE2JSSyntaxException)) throw error;
    throw new SyntaxError(causeOf(error.getDescription(), error.getPattern() ?? ""));
  }
}

/** Returns the source of a pattern for a text in which `*` stands for any characters. */
export function wildcardSource(text: string): string {
  return text.replace(/[\\^$.+?()[\]{}|]/g, "\\$&").replaceAll("*", "(?s:.*)");
}

/** RE2 reports the features that it lacks as misspellings of others, such as `(?<=` as an invalid named capture. */
function causeOf(description: string, fragment: string): string {
  if (/^\(\?<?[=!]/.test(fragment)) return "lookaround is not supported";
  return /^\\[1-9k]/.test(fragment) ? "backreferences are not supported" : description;
}
