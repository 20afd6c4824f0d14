/** @param {string} content */
export function code(content) {
  return content.includes("`") ? `\`\` ${content} \`\`` : `\`${content}\``;
}

/** @param {string} words */
export function sentence(words) {
  return /[.:!?]$/.test(words) ? words : `${words}.`;
}

/**
 * Joins paragraphs, and omits the empty ones.
 * @param {string[]} parts
 */
export function paragraphs(parts) {
  return parts.filter((part) => part !== "").join("\n\n");
}

/**
 * @param {string[]} header
 * @param {string[][]} rows
 */
export function table(header, rows) {
  return [header, header.map(() => "---"), ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`)
    .join("\n");
}

/**
 * The anchor that GitHub and the site give to a heading.
 * @param {string} title
 */
export function anchor(title) {
  return title
    .toLowerCase()
    .replace(/[^\w -]/g, "")
    .replaceAll(" ", "-");
}
