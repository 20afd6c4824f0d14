import { compilePattern, type Pattern, PATTERN_HINT } from "@mqb/sdk/unstable";
import { invalidConfig } from "../../errors.ts";
import { fromText, InvalidLine, type LineFormat } from "../line-format.ts";

/**
 * Finds the first match of a pattern in each line. RE2 takes linear time, whatever the pattern and the line are.
 * @throws A `config` error if the pattern is invalid or has no named group.
 */
export function patternFormat(source: string): LineFormat {
  const pattern = compile(source);
  const groups = Object.entries(pattern.namedGroups())
    .map(([name, number]) => ({ name, number, key: JSON.stringify(name) }))
    .sort((a, b) => a.number - b.number);
  if (groups.length === 0) {
    const hint = String.raw`name each part that should become a field, as in (?<level>\w+)`;
    throw invalidConfig("parse", "the pattern has no named group", { hint });
  }

  function parse(line: string): string {
    const matcher = pattern.matcher(line);
    if (!matcher.find())
      throw new InvalidLine("does not match the pattern", "make the parts that some lines lack optional, with (?:…)?");
    return `{${groups.map(({ key, number }) => `${key}:${JSON.stringify(matcher.group(number) ?? null)}`).join()}}`;
  }

  return { fields: groups.map(({ name }) => name), write: fromText(parse) };
}

function compile(source: string): Pattern {
  try {
    return compilePattern(source);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw invalidConfig("parse", `the pattern is invalid: ${error.message}`, { hint: PATTERN_HINT });
  }
}
