import { compilePattern } from "@mqb/sdk/unstable";

/** The lookaheads by which picomatch keeps a wildcard from matching the segments `.` and `..`, which are hidden anyway. */
const DOT_GUARD = /\(\?!(?:\(\?:\^\|\\\/\))?\\\.\{[01],[12]\}\(\?:\\\/\|\$\)\)/g;
/** A `*` that must match something, unless more of the path follows. */
const NOT_AT_END = "(?=.)";
const ESCAPE = /\\(.)/gsu;

/**
 * Loads picomatch, and returns a function that compiles a glob. picomatch only translates it, and RE2 matches it: with
 * JavaScript's engine, `*-*-*-*-*-*.csv` would take hours for a file name that consists of hyphens.
 */
export async function loadGlobCompiler(): Promise<(glob: string) => (path: string) => boolean> {
  const { default: picomatch } = await import("picomatch");

  return (glob) => {
    // Parentheses are common in file names, and would be groups.
    const escaped = glob.replace(/\\.|[()|"]/g, (text) => (text.length === 1 ? `\\${text}` : text));
    const source = picomatch
      .makeRe(escaped, { dot: true, nonegate: true, noextglob: true, posix: true })
      .source.replace(DOT_GUARD, "")
      .replaceAll(NOT_AT_END, "")
      // RE2 rejects a backslash before a character that needs none, such as `é`.
      .replace(ESCAPE, (text, character: string) => (/[!-/:-@[-`{-~bdnrswBDSW]/.test(character) ? text : character));
    const pattern = compilePattern(`(?s)${source}`, "javascript");
    return (path) => path === escaped || (path !== "" && pattern.test(path));
  };
}
