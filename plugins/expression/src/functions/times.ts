import { compileDateWriter } from "@mqb/sdk/tables";
import { dayOfYear, endOf, isoWeek, parseDuration, parseUnit, startOf, type Unit, weekday } from "../dates/calendar.ts";
import { notADate, readMoment } from "../dates/create.ts";
import { Moment } from "../dates/moment.ts";
import { isInUnit } from "../dates/numbers.ts";
import { readTimeOfDay } from "../dates/time-of-day.ts";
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
  prepare:
    ({ names: [name] }) =>
    ([value = null]) =>
      compute(secondsOf(value, name) * 1000),
});
const formatted = (format: string): ZenFunction => {
  const write = compileDateWriter(format);
  return fromTime((wall) => new Moment(wall).format(write));
};
const boundary = (compute: (wall: number, unit: Unit) => number): ZenFunction => ({
  inputs: [2, 2],
  prepare:
    ({ names: [name] }) =>
    (inputs) =>
      compute(secondsOf(inputs[0] ?? null, name) * 1000, boundaryUnit(stringAt(inputs, 1))) / 1000,
});

/** Functions on Unix seconds in UTC. Each also accepts a date string. */
export const TIMES: Readonly<Record<string, ZenFunction>> = {
  date: fromTime((wall) => wall / 1000),
  time: {
    inputs: [1, 1],
    prepare:
      ({ names: [name] }) =>
      ([value = null]) =>
        timeOfDay(value, name),
  },
  duration: { inputs: [1, 1], call: ([value = null]) => duration(value) },
  year: fromTime((wall) => new Date(wall).getUTCFullYear()),
  dayOfWeek: fromTime(weekday),
  dayOfMonth: fromTime((wall) => new Date(wall).getUTCDate()),
  dayOfYear: fromTime(dayOfYear),
  weekOfYear: fromTime(isoWeek),
  monthOfYear: fromTime((wall) => new Date(wall).getUTCMonth() + 1),
  monthString: formatted("%b"),
  weekdayString: formatted("%a"),
  dateString: formatted("%Y-%m-%d %H:%M:%S"),
  startOf: boundary(startOf),
  endOf: boundary(endOf),
};

/** @param name The field that has the value, for the error. */
function secondsOf(value: Value, name: string | undefined): number {
  if (isNumber(value) && isInUnit(toDouble(value), 1000)) return Math.trunc(toDouble(value));

  const moment = readMoment(value);
  if (moment && !moment.isMissing) return Math.floor(moment.finiteEpoch / 1000);
  if (moment || value === null || value === "") throw evaluationError("date: the value is null or empty");
  throw notADate(name, value);
}

function timeOfDay(value: Value, name: string | undefined): Value {
  if (isNumber(value)) return Math.trunc(toDouble(value));
  const nanoseconds = typeof value === "string" ? readTimeOfDay(value) : undefined;
  if (nanoseconds !== undefined) return Math.floor(nanoseconds / 1e9);
  return ((secondsOf(value, name) % 86_400) + 86_400) % 86_400;
}

function duration(value: Value): Value {
  if (isNumber(value)) return value;
  if (typeof value !== "string") throw evaluationError(`duration: a ${typeName(value)} is not a duration`);
  const seconds = parseDuration(value).reduce((sum, { amount, unit }) => sum + amount * SECONDS[unit], 0);
  return Number(seconds.toFixed(6));
}

function boundaryUnit(name: string): Unit {
  const unit = parseUnit(name);
  if (unit === "quarter") throw evaluationError("quarters are not supported");
  return unit;
}
