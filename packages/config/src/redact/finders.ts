/**
 * Returns a function that finds the next match from an offset. Offsets must not decrease: the last match is cached,
 * which keeps the total time linear.
 */
export function nextMatchFinder(text: string, pattern: RegExp): (from: number) => number {
  const regex = new RegExp(pattern.source, `${pattern.flags}g`);
  let next = -1;
  return (from) => {
    if (next >= from) return next;
    regex.lastIndex = from;
    next = regex.exec(text)?.index ?? text.length;
    return next;
  };
}

/** Finds the last `@` between `from` and `limit`, or -1. Neither argument may decrease between calls. */
export function lastAtSignFinder(text: string): (from: number, limit: number) => number {
  let cached = { limit: -1, at: -1 };
  return (from, limit) => {
    if (cached.limit !== limit) {
      const index = text.slice(from, limit).lastIndexOf("@");
      cached = { limit, at: index < 0 ? -1 : from + index };
    }
    return cached.at < from ? -1 : cached.at;
  };
}

/**
 * Finds the start of the parameter that contains the `@`, or -1 if it starts before `from`. Neither argument may
 * decrease between calls.
 */
export function paramStartFinder(text: string): (from: number, at: number) => number {
  let cached = { at: -1, param: -1 };
  return (from, at) => {
    if (cached.at !== at) {
      const begin = from + Math.max(0, text.slice(from, at).lastIndexOf("&"));
      const last = [...text.slice(begin, at).matchAll(/[?&][\w.-]+=/g)].at(-1);
      cached = { at, param: last ? begin + last.index : -1 };
    }
    return cached.param < from ? -1 : cached.param;
  };
}
