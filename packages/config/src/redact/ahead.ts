/**
 * Returns a function that finds the next match from an offset. Offsets must not decrease: the last match is cached,
 * which keeps the total time linear.
 */
export function ahead(text: string, pattern: RegExp): (from: number) => number {
  const own = new RegExp(pattern.source, `${pattern.flags}g`);
  let next = -1;
  return (from) => {
    if (next >= from) return next;
    own.lastIndex = from;
    next = own.exec(text)?.index ?? text.length;
    return next;
  };
}

/** Finds the last `@` between `from` and `limit`, or -1. Neither argument may decrease between calls. */
export function lastAt(text: string): (from: number, limit: number) => number {
  let known = { limit: -1, at: -1 };
  return (from, limit) => {
    if (known.limit !== limit) {
      const index = text.slice(from, limit).lastIndexOf("@");
      known = { limit, at: index < 0 ? -1 : from + index };
    }
    return known.at < from ? -1 : known.at;
  };
}

/**
 * Finds the start of the parameter that contains the `@`, or -1 if it starts before `from`. Neither argument may
 * decrease between calls.
 */
export function paramAround(text: string): (from: number, at: number) => number {
  let known = { at: -1, param: -1 };
  return (from, at) => {
    if (known.at !== at) {
      const begin = from + Math.max(0, text.slice(from, at).lastIndexOf("&"));
      const last = [...text.slice(begin, at).matchAll(/[?&][\w.-]+=/g)].at(-1);
      known = { at, param: last ? begin + last.index : -1 };
    }
    return known.param < from ? -1 : known.param;
  };
}
