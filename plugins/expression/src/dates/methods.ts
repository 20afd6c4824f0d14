import { compileDateWriter } from "@mqb/sdk/tables";
import { evaluationError } from "../errors.ts";
import { type CallSite, preparedArgument } from "../functions/arguments.ts";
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
import { compileFormat, createMoment, findZone } from "./create.ts";
import { Moment } from "./moment.ts";

type MethodCall = (moment: Moment, inputs: readonly Value[]) => Value;

/** Like a `ZenFunction`, with a date before the arguments. */
type Method = { readonly inputs: readonly [number, number] } & (
  | { readonly call: MethodCall }
  | { readonly prepare: (site: CallSite) => MethodCall }
);

const writeDefaultFormat = compileDateWriter("%Y-%m-%d %H:%M:%S%.f %Z");

const component = (compute: (wall: number) => Value): Method => ({
  inputs: [0, 0],
  call: (moment) => (moment.isMissing ? null : compute(moment.wall)),
});
const comparison = (holds: (order: number) => boolean): Method => ({
  inputs: [1, 2],
  prepare:
    ({ names: [name] }) =>
    (moment, [other = null, unit]) => {
      const right = createMoment(other, {}, name);
      const order = moment.compare(right);
      if (unit === undefined || !Number.isFinite(moment.epoch + right.epoch)) return holds(order);
      const start = parseUnit(expectString(unit));
      return holds(startOf(moment.wall, start) - startOf(right.wall, start));
    },
});
const shift = (sign: 1 | -1): Method => ({
  inputs: [1, 2],
  call: (moment, [amount = null, unit]) =>
    moment.change((wall) => {
      const amounts = isNumber(amount)
        ? [{ amount: toDouble(amount), unit: parseUnit(expectString(unit ?? null)) }]
        : parseDuration(expectString(amount));
      return amounts.reduce((sum, term) => addUnits(sum, sign * term.amount, term.unit), wall);
    }),
});
const toUnit = (compute: (wall: number, unit: Unit) => number, nanos: number): Method => ({
  inputs: [1, 1],
  call: (moment, [unit = null]) => moment.change((wall) => compute(wall, parseUnit(expectString(unit))), nanos),
});

/** The methods of moments, `d(…).name(…)`. */
export const METHODS: Readonly<Record<string, Method>> = {
  add: shift(1),
  sub: shift(-1),
  set: {
    inputs: [2, 2],
    call: (moment, [unit = null, value = null]) =>
      moment.change((wall) => setComponent(wall, expectString(unit), value)),
  },
  startOf: toUnit(startOf, 0),
  endOf: toUnit((wall, unit) => endOf(wall, unit) + 999, 999_999),
  diff: { inputs: [1, 2], call: difference },
  format: {
    inputs: [0, 1],
    prepare(site) {
      const writerOf = preparedArgument(site, 0, (format) => compileFormat(compileDateWriter, format));
      return (moment, inputs) => moment.format(inputs.length === 0 ? writeDefaultFormat : writerOf(inputs));
    },
  },
  tz: {
    inputs: [1, 1],
    prepare(site) {
      const zoneOf = preparedArgument(site, 0, findZone);
      return (moment, inputs) => moment.inZone(zoneOf(inputs));
    },
  },
  isSame: comparison((order) => order === 0),
  isBefore: comparison((order) => order < 0),
  isAfter: comparison((order) => order > 0),
  isSameOrBefore: comparison((order) => order <= 0),
  isSameOrAfter: comparison((order) => order >= 0),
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
  timestamp: { inputs: [0, 0], call: (moment) => (moment.isMissing ? null : moment.finiteEpoch) },
  offsetName: { inputs: [0, 0], call: (moment) => (moment.isMissing ? null : moment.zoneName) },
  isValid: { inputs: [0, 0], call: (moment) => moment.isValid },
  isToday: onDay(0),
  isYesterday: onDay(-1),
  isTomorrow: onDay(1),
};

/** The difference in milliseconds or complete units. */
function difference(moment: Moment, [other = null, unit]: readonly Value[]): Value {
  const right = createMoment(other);
  if (Number.isNaN(moment.compare(right))) return null;
  return unit === undefined
    ? moment.finiteEpoch - right.finiteEpoch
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
      Number.isFinite(moment.epoch) &&
      startOf(moment.wall, "day") === startOf(new Moment(Date.now(), 0, moment.style).wall, "day") + days * 86_400_000,
  };
}

function expectString(value: Value): string {
  if (typeof value === "string") return value;
  throw evaluationError("expected a string");
}
