/**
 * A proxy for the parameters of an error message, used to render its template. Any property access, call or join yields
 * the parameter's name in angle brackets.
 * @param {string} [name]
 * @returns {any}
 */
export function placeholder(name = "") {
  const shown = name === "" ? "…" : `<${name}>`;
  return new Proxy(function target() {}, {
    get(_target, key) {
      if (key === Symbol.toPrimitive) return (/** @type {string} */ hint) => (hint === "number" ? Number.NaN : shown);
      if (key === Symbol.iterator) return () => [placeholder(name)][Symbol.iterator]();
      if (key === "toString" || key === "toJSON") return () => shown;
      if (key === "map")
        return (/** @type {(item: unknown) => unknown} */ fn) => listOf(fn(placeholder(singular(name))));
      if (key === "join") return () => `${shown}, …`;
      if (key === "length" || key === "size") return count;
      if (typeof key === "symbol") return undefined;
      return placeholder(name === "" ? key : METHODS.has(key) ? name : `${name}.${key}`);
    },
    apply: () => placeholder(name),
  });
}

/** String, number and array methods that return the placeholder itself. */
const METHODS = new Set(
  (
    "charAt toUpperCase toLowerCase trim slice filter sort at toFixed toLocaleString replace replaceAll reduce concat " +
    "padStart padEnd flat flatMap keys values entries toISOString"
  ).split(" "),
);

/** A number that is neither 0 nor 1. */
const count = { [Symbol.toPrimitive]: (/** @type {string} */ hint) => (hint === "number" ? 2 : "N") };

/** @param {unknown} item */
function listOf(item) {
  return { join: (/** @type {string} */ separator = ",") => `${item}${separator}…`, toString: () => `${item},…` };
}

/** @param {string} name */
function singular(name) {
  return name.replace(/s$/, "");
}
