import { dayOfYear, endOf, isoWeek, parseDuration, parseUnit, startOf, type Unit, weekday } from "../dates/calendar.ts";
import { createMoment } from "../dates/create.ts";
import { dayName, monthName, strftime } from "../dates/format.ts";
import { validateZone } from "../dates/methods.ts";
import { parseTime, parseTimeOfDay } from "../dates/parse.ts";
import { UTC } from "../dates/zone.ts";
import { evaluationError } from "../errors.ts";
import { toDouble } from "../number/arithmetic.ts";
import { isNumber, typeName, type Value } from "../value.ts";
import { stringAt, type ZenFunction } from "./arguments.ts";

/** Seconds per unit. Variable-length units use the values of mq-bridge. */
const SECONDS: Readonly<Record<Unit, number>> = {
  second: 1,
  minute: 60,
  hour: 3600,
  day: 86_400,
  week: 604_800,
  month: 2_630_016,
  quarter: 7_890_048,
  year: 31_557_600,
};

const fromTime = (compute: (wall: number) => Value): ZenFunction => ({
  inputs: [1, 1],
  call: ([value = null]) => compute(secondsOf(value) * 1000),
});
const boundary = (compute: (wall: number, unit: Unit) => number): ZenFunction => ({
  inputs: [2, 2],
  call: (inputs) => compute(secondsOf(inputs[0] ?? null) * 1000, boundaryUnit(stringAt(inputs, 1))) / 1000,
});

/** Functions on Unix seconds in UTC. Each also accepts a date string. */
export const TIMES: Readonly<Record<string, ZenFunction>> = {
  date: fromTime((wall) => wall / 1000),
  time: { inputs: [1, 1], call: ([value = null]) => timeOfDay(value) },
  duration: { inputs: [1, 1], call: ([value = null]) => duration(value) },
  year: fromTime((wall) => new Date(wall).getUTCFullYear()),
  dayOfWeek: fromTime(weekday),
  dayOfMonth: fromTime((wall) => new Date(wall).getUTCDate()),
  dayOfYear: fromTime(dayOfYear),
  weekOfYear: fromTime(isoWeek),
  monthOfYear: fromTime((wall) => new Date(wall).getUTCMonth() + 1),
  monthString: fromTime((wall) => monthName(new Date(wall).getUTCMonth() + 1)),
  weekdayString: fromTime((wall) => dayName(weekday(wall))),
  dateString: fromTime((wall) => strftime("%Y-%m-%d %H:%M:%S", wall, 0, UTC)),
  startOf: boundary(startOf),
  endOf: boundary(endOf),
  d: {
    inputs: [0, 2],
    call: (inputs) => {
      const zone = inputs.length > 1 ? validateZone(stringAt(inputs, 1)) : UTC;
      return createMoment(inputs.length === 0 ? Date.now() : inputs[0]!, zone);
    },
  },
};

/** mq-bridge accepts `"2024-03-15 10:20"` in `d(…)` but not in `date(…)`. */
const WITHOUT_SECONDS = /[T ]\d{1,2}:\d{2}(?!:)/;

function secondsOf(value: Value): number {
  if (isNumber(value)) return Math.trunc(toDouble(value));
  if (typeof value !== "string") throw evaluationError(`date: a ${typeName(value)} is not a date`);
  const time = parseTime(value);
  if (!time || WITHOUT_SECONDS.test(value)) throw evaluationError("date: not a date and time");
  return Math.floor((time.wall - (time.offset ?? 0)) / 1000);
}

function timeOfDay(value: Value): Value {
  if (isNumber(value)) return Math.trunc(toDouble(value));
  const seconds = typeof value === "string" ? parseTimeOfDay(value) : undefined;
  return seconds ?? ((secondsOf(value) % 86_400) + 86_400) % 86_400;
}

function duration(value: Value): Value {
  if (isNumber(value)) return value;
  if (typeof value !== "string") throw evaluationError(`duration: a ${typeName(value)} is not a duration`);
  return parseDuration(value).reduce((sum, { amount, unit }) => sum + amount * SECONDS[unit], 0);
}

function boundaryUnit(name: string): Unit {
  const unit = parseUnit(name);
  if (unit === "quarter") throw evaluationError("quarters are not supported");
  return unit;
}
