/** Refuses options of `edit` in a command that look like a formula or a template, but are neither. */
import { invalidConfig } from "../errors.ts";

const ARITHMETIC =
  /^\$\{payload:[^}]*\} ?[*+] ?(?:\$\{payload:[^}]*\}|[\d.]+)$|^\$\{payload:[^}]*\} ?\/ ?10+$|^(?:lower|upper|trim|round|number)\(.+\)$/;
const NESTED_NAME = /^\w+(?:\.[A-Za-z_]\w*)+$/;
/** `{sku}` or `{{ sku }}`, which other tools replace. */
const PLACEHOLDER = /(?<![${])\{\{? ?([A-Za-z_][\w.]*) ?\}\}?/;
const GENERATOR_CALL = /^(now|uuid)\(\)$/i;

/** Rejects settings that would be taken literally: `set.total=${payload:price}*2` would write the text `5*2`. */
export function rejectLiterals(written: unknown): void {
  const moves = Object.entries(Object(Object(written).rename)).filter(
    ([from, to]) => /^\w+$/.test(from) && NESTED_NAME.test(String(to)),
  );
  if (moves[0]) {
    const sets = moves.map(([from, to]) => `set.${to}=\${payload:${from}}`).join("&");
    const hint = `write ${sets}&remove=${moves.map(([from]) => from).join(",")}; for a name that contains a dot, write set.["${moves[0][1]}"]`;
    throw invalidConfig("edit", `rename.${moves[0][0]} cannot move a field into an object`, { hint });
  }
  for (const [name, value] of Object.entries(Object(Object(written).set))) {
    if (typeof value === "object" && /\$\{(?:payload|metadata|gen):/.test(JSON.stringify(value))) {
      const hint = `set each member, as in set.${name}.NAME=\${payload:FIELD}`;
      throw invalidConfig("edit", `set.${name} is constant JSON, whose templates are not replaced`, { hint });
    }
    if (typeof value !== "string") continue;

    rejectPlaceholder(name, value);
    if (!ARITHMETIC.test(value)) continue;
    const hint = `write compute.${name}=${value.replace(/\$\{payload:([^}]*)\}/g, "$1")}`;
    throw invalidConfig("edit", `set.${name} is a template, which joins text and does not calculate`, { hint });
  }
}

function rejectPlaceholder(name: string, value: string): void {
  const call = GENERATOR_CALL.exec(value);
  const [text, word = ""] = call ?? PLACEHOLDER.exec(value) ?? [];
  if (text === undefined) return;

  const token = call ? `\${gen:${word.toLowerCase()}}` : `\${payload:${word}}`;
  const hint = `write ${token}; for the text itself, write it in quotes as compute.${name}`;
  throw invalidConfig("edit", `${text} in set.${name} is not a token, so it would be written literally`, { hint });
}
