import { code, paragraphs } from "./markdown.mjs";

/**
 * Renders the function reference of the expression language. The tests run every example.
 * @param {import("../../plugins/expression/src/reference.ts").LanguageReference} language
 */
export function expressionSections({ functions, loops, methods }) {
  const sections = [
    [
      "## Functions",
      "A function takes as many arguments as its example has, unless a range is given.",
      list(functions, ""),
    ],
    [
      "## Functions of lists",
      "The second argument is evaluated for each item, which it refers to as `#`. The first argument can also be a range such as `[1..10]`.",
      list(loops, ""),
    ],
    ["## Date methods", "These are available on the result of `d(…)`.", list(methods, ".")],
  ];
  return paragraphs(sections.flat());
}

/**
 * @param {readonly import("../../plugins/expression/src/reference.ts").ReferenceEntry[]} entries
 * @param {string} prefix
 */
function list(entries, prefix) {
  const lines = entries.map(({ name, inputs: [min, max], description, example, result }) => {
    const range = min === max ? "" : ` *(${min}–${max} arguments)*`;
    return `- **${code(prefix + name)}**${range}: ${description}. ${code(example)} is ${code(result)}.`;
  });
  return lines.join("\n");
}
