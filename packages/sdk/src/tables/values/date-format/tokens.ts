// Splits a date format into literal text and the directives of strftime, as Rust's chrono has them.

export interface Directive {
  /** The part after `%` and the padding flag, such as `Y`, `:z` or `.3f`. Empty for unknown letters. */
  readonly name: string;
  /** Replaces the default padding of a number. */
  readonly padding?: string | undefined;
  /** As the format spells it. */
  readonly text: string;
}

/** A string is literal text. */
export type Token = string | Directive;

export const MONTH_NAMES =
  "January February March April May June July August September October November December".split(" ");
export const DAY_NAMES = "Monday Tuesday Wednesday Thursday Friday Saturday Sunday".split(" ");

const DIRECTIVE = /%([-_0]?)(\.?[369]?f|:z|[A-Za-z%+])|[^%]+|%/g;
const PADDINGS = new Map([
  ["-", ""],
  ["_", " "],
  ["0", "0"],
]);
const CHARACTERS = new Map([
  ["n", "\n"],
  ["t", "\t"],
  ["%", "%"],
]);
const COMPOSITES = new Map([
  ["F", "%Y-%m-%d"],
  ["T", "%H:%M:%S"],
  ["X", "%H:%M:%S"],
  ["R", "%H:%M"],
  ["D", "%m/%d/%y"],
  ["x", "%m/%d/%y"],
  ["h", "%b"],
  ["r", "%I:%M:%S %p"],
  ["v", "%e-%b-%Y"],
  ["c", "%a %b %e %H:%M:%S %Y"],
  ["+", "%Y-%m-%dT%H:%M:%S%.f%:z"],
]);

/** Quoted text, Excel's `AM/PM`, a run of one letter, or other characters. */
const LETTER_TOKEN = /'([^']*)'|\[([^\]]*)\]|am\/pm|([a-z])\3*|[^a-z]/gi;
/** The letters of spreadsheets, Java and Day.js, in lower case. Those for which the context matters are in `fromLetters`. */
const LETTERS = new Map(
  Object.entries({
    yyyy: "%Y",
    yy: "%y",
    mmmm: "%B",
    mmm: "%b",
    mm: "%m",
    m: "%-m",
    dddd: "%A",
    ddd: "%a",
    eeee: "%A",
    eee: "%a",
    dd: "%d",
    d: "%-d",
    hh: "%H",
    h: "%-H",
    ss: "%S",
    s: "%-S",
    sss: "%3f",
    ssssss: "%6f",
    sssssssss: "%9f",
    a: "%p",
    tt: "%p",
    "am/pm": "%p",
    z: "%:z",
    zz: "%z",
    xxx: "%:z",
  }),
);

/**
 * A format with a `%` has the directives of strftime. Any other has letters, such as `DD.MM.YYYY`. An unknown directive or
 * letter is returned as a directive, and the caller decides whether that is an error.
 */
export function tokenize(format: string): Token[] {
  return format.includes("%") ? fromStrftime(format) : fromLetters(format);
}

function fromStrftime(format: string): Token[] {
  return [...format.matchAll(DIRECTIVE)].flatMap(([text, flag = "", name]): Token[] => {
    if (name === undefined) return [text];
    const composite = COMPOSITES.get(name);
    if (composite) return fromStrftime(composite);
    return [CHARACTERS.get(name) ?? { name, padding: PADDINGS.get(flag), text }];
  });
}

function fromLetters(format: string): Token[] {
  const matches = [...format.matchAll(LETTER_TOKEN)];
  const spellings = matches.map(([text]) => text);
  // As in a spreadsheet, `hh` has 12 hours only beside AM or PM.
  const hasHalfOfDay = spellings.some((text) => LETTERS.get(text.toLowerCase()) === "%p");

  return matches.flatMap(([text, quoted, bracketed], index): Token[] => {
    if (!/^[a-z]/i.test(text) || text === "T") return [quoted ?? bracketed ?? text];

    // `DDD` is a weekday in a spreadsheet, and the day of the year in Java.
    let directive = text === "DDD" ? undefined : LETTERS.get(text.toLowerCase());
    if (directive === undefined) return [{ name: "", text }];
    if (/^mm?$/i.test(text) && isMinute(spellings, index)) directive = directive.replace("m", "M");
    if (hasHalfOfDay && text.startsWith("h")) directive = directive.replace("H", "I");
    return fromStrftime(directive).map((token) => (typeof token === "string" ? token : { ...token, text }));
  });
}

/** `MM` is the month and `mm` the minute, except in `HH:MM`, and in a date such as `dd.mm.yyyy` that has no other month. */
function isMinute(spellings: readonly string[], index: number): boolean {
  const [before, after] = [spellings.slice(0, index).join(""), spellings.slice(index + 1).join("")];
  if (/h[:.]?$/i.test(before) || /^:s/i.test(after)) return true;
  if (spellings[index]!.startsWith("M")) return false;

  const hasOtherMonth = spellings.some(
    (text, other) => /^(?:M|mmm)/.test(text) || (other < index && text.startsWith("m")),
  );
  return hasOtherMonth || !spellings.some((text) => /^[dy]/i.test(text));
}
