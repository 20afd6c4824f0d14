import { code } from "./options-table.mjs";

/**
 * Renders the function reference of the expression language. The tests run every example.
 * @param {import("../../plugins/expression/src/reference.ts").LanguageReference} language
 */
export function expressionSections({ functions, loops, methods }) {
  const sections = [
    ["## Functions", "", table(functions, "")],
    [
      "## Functions of lists",
      "The second argument is evaluated for each item, which it refers to as `#`. The first argument can also be a range such as `[1..10]`.",
      table(loops, ""),
    ],
    ["## Date methods", "These are available on the result of `d(…)`.", table(methods, ".")],
  ];
  return sections.map((parts) => parts.filter((part) => part !== "").join("\n\n")).join("\n\n");
}

/**
 * @param {readonly import("../../plugins/expression/src/reference.ts").ReferenceEntry[]} entries
 * @param {string} prefix
 */
function table(entries, prefix) {
  const rows = entries.map(
    ({ name, inputs, description, example, result }) =>
      `| ${code(prefix + name)} | ${inputsText(inputs)} | ${description} | ${code(example)} | ${code(result)} |`,
  );
  return ["| Name | Arguments | Returns | Example | Result |", "| --- | --- | --- | --- | --- |", ...rows].join("\n");
}

/** @param {readonly [number, number]} inputs */
function inputsText([min, max]) {
  return min === max ? String(min) : `${min} to ${max}`;
}
