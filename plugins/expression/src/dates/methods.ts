import { evaluationError } from "../errors.ts";
import { toDouble } from "../number/arithmetic.ts";
import { isNumber, type Value } from "../value.ts";
import {
  addUnits,
  dayOfYear,
  endOf,
  isLeapYear,
  isoWeek,
  MILLISECONDS,
  parseDuration,
  parseUnit,
  startOf,
  type Unit,
  unitsBetween,
  weekday,
} from "./calendar.ts";
import { createMoment } from "./create.ts";
import { Moment } from "./moment.ts";
import { offsetAt } from "./zone.ts";

interface Method {
  readonly inputs: readonly [number, number];
  readonly call: (moment: Moment, inputs: readonly Value[]) => Value;
}

const component = (compute: (wall: number) => Value): Method => ({
  inputs: [0, 0],
  call: (moment) => (Number.isNaN(moment.epoch) ? null : compute(moment.wall)),
});
const comparison = (compare: (a: number, b: number) => boolean): Method => ({
  inputs: [1, 2],
  call(moment, [other = null, unit]) {
    const right = createMoment(other);
    if (unit === undefined) return compare(moment.epoch, right.epoch);
    const start = parseUnit(expectString(unit));
    return compare(startOf(moment.wall, start), startOf(right.wall, start));
  },
});
const shift = (sign: 1 | -1): Method => ({
  inputs: [1, 2],
  call(moment, [amount = null, unit]) {
    if (Number.isNaN(moment.epoch)) return moment;
    const amounts = isNumber(amount)
      ? [{ amount: toDouble(amount), unit: parseUnit(expectString(unit ?? null)) }]
      : parseDuration(expectString(amount));
    return moment.at(amounts.reduce((wall, term) => addUnits(wall, sign * term.amount, term.unit), moment.wall));
  },
});
const toUnit = (compute: (wall: number, unit: Unit) => number, nanos: number): Method => ({
  inputs: [1, 1],
  call: (moment, [unit = null]) => moment.at(compute(moment.wall, parseUnit(expectString(unit))), nanos),
});

/** The methods of moments, `d(…).name(…)`. */
export const METHODS: Readonly<Record<string, Method>> = {
  add: shift(1),
  sub: shift(-1),
  set: {
    inputs: [2, 2],
    call: (moment, [unit = null, value = null]) => moment.at(setComponent(moment.wall, expectString(unit), value)),
  },
  startOf: toUnit(startOf, 0),
  endOf: toUnit((wall, unit) => endOf(wall, unit) + 999, 999_999),
  diff: { inputs: [1, 2], call: difference },
  format: {
    inputs: [0, 1],
    call: (moment, [pattern]) =>
      moment.format(pattern === undefined ? "%Y-%m-%d %H:%M:%S%.f %Z" : expectString(pattern)),
  },
  tz: {
    inputs: [1, 1],
    call: (moment, [zone = null]) => new Moment(moment.epoch, validateZone(expectString(zone)), moment.nanos),
  },
  isSame: comparison((a, b) => a === b),
  isBefore: comparison((a, b) => a < b),
  isAfter: comparison((a, b) => a > b),
  isSameOrBefore: comparison((a, b) => a <= b),
  isSameOrAfter: comparison((a, b) => a >= b),
  second: component((wall) => new Date(wall).getUTCSeconds()),
  minute: component((wall) => new Date(wall).getUTCMinutes()),
  hour: component((wall) => new Date(wall).getUTCHours()),
  day: component((wall) => new Date(wall).getUTCDate()),
  dayOfYear: component(dayOfYear),
  week: component(isoWeek),
  weekday: component(weekday),
  month: component((wall) => new Date(wall).getUTCMonth() + 1),
  quarter: component((wall) => Math.floor(new Date(wall).getUTCMonth() / 3) + 1),
  year: component((wall) => new Date(wall).getUTCFullYear()),
  isLeapYear: component(isLeapYear),
  timestamp: { inputs: [0, 0], call: (moment) => (Number.isNaN(moment.epoch) ? null : moment.epoch) },
  offsetName: { inputs: [0, 0], call: (moment) => moment.zone },
  isValid: { inputs: [0, 0], call: (moment) => !Number.isNaN(moment.epoch) },
  isToday: onDay(0),
  isYesterday: onDay(-1),
  isTomorrow: onDay(1),
};

/** The difference in milliseconds or complete units. */
function difference(moment: Moment, [other = null, unit]: readonly Value[]): Value {
  const right = createMoment(other);
  if (Number.isNaN(moment.epoch) || Number.isNaN(right.epoch)) return null;
  return unit === undefined
    ? moment.epoch - right.epoch
    : unitsBetween(right.wall, moment.wall, parseUnit(expectString(unit)));
}

function setComponent(wall: number, name: string, to: Value): number {
  const unit = parseUnit(name);
  if (!isNumber(to)) throw evaluationError("set: the value is not a number");
  const value = Math.trunc(toDouble(to));
  const date = new Date(wall);
  if (unit === "year") return addUnits(wall, value - date.getUTCFullYear(), "year");
  if (unit === "month") return addUnits(wall, value - 1 - date.getUTCMonth(), "month");
  const current = {
    second: date.getUTCSeconds(),
    minute: date.getUTCMinutes(),
    hour: date.getUTCHours(),
    day: date.getUTCDate(),
  };
  if (!(unit in current)) throw evaluationError(`set: the unit ${unit} is not supported`);
  return wall + (value - current[unit as keyof typeof current]) * MILLISECONDS[unit]!;
}

function onDay(days: number): Method {
  return {
    inputs: [0, 0],
    call: (moment) =>
      startOf(moment.wall, "day") ===
      startOf(Date.now() + offsetAt(Date.now(), moment.zone), "day") + days * 86_400_000,
  };
}

export function validateZone(zone: string): string {
  try {
    offsetAt(0, zone);
    return zone;
  } catch {
    throw evaluationError("unknown time zone");
  }
}

function expectString(value: Value): string {
  if (typeof value === "string") return value;
  throw evaluationError("expected a string");
}
