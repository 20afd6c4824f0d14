/** Appends the first unused suffix `_2`, `_3`, … to each repeated name: `a,a,a_2` becomes `a,a_3,a_2`. */
export function uniqueNames(names: readonly string[]): string[] {
  const usedNames = new Set(names);
  // The next suffix to try. Restarting at 2 each time would take quadratic time.
  const next = new Map<string, number>();
  return names.map((name) => {
    let number = next.get(name);
    if (number === undefined) {
      next.set(name, 2);
      return name;
    }
    while (usedNames.has(`${name}_${number}`)) number++;
    next.set(name, number + 1);
    const unique = `${name}_${number}`;
    usedNames.add(unique);
    return unique;
  });
}
