import { compileDateReader } from "@mqb/sdk/tables";
import { compileFormat, createMoment, findZone, zoneOfName } from "../dates/create.ts";
import { Moment, type MomentStyle } from "../dates/moment.ts";
import { evaluationError, unreadableValue } from "../errors.ts";
import { toDouble } from "../number/arithmetic.ts";
import { numberText } from "../number/text.ts";
import { isNumber, type Value } from "../value.ts";
import { type Call, type CallSite, preparedArgument, type ZenFunction } from "./arguments.ts";

/** The functions that create a date with methods. */
export const DATES: Readonly<Record<string, ZenFunction>> = {
  d: { inputs: [0, 2], prepare: prepareD },
  parseDate: { inputs: [2, 3], prepare: prepareParseDate },
};

/** Whether a call always gives the same date, as `d('2026-01-01')` does. The name of a zone gives the current time. */
export function isConstantDate(name: string, { constants }: CallSite): boolean {
  const [text] = constants;
  const isConstant = typeof text === "string" && !constants.includes(undefined);
  return Object.hasOwn(DATES, name) && isConstant && zoneOfName(text) === undefined;
}

/**
 * Evaluates such a call.
 * @throws If the date is unreadable, so that the route does not start, instead of rejecting every message.
 */
export function constantDate(call: Call, { constants }: CallSite): Value {
  const date = call(constants as readonly Value[], { step() {}, stepText() {} });
  if (date instanceof Moment && date.isValid) return date;
  throw evaluationError(`${JSON.stringify(constants[0])} is not a valid date; write one such as d('2026-01-31')`);
}

function prepareD(site: CallSite): Call {
  const [name] = site.names;
  const styleOf = prepareStyle(site, 1, site.isLenient);
  // The long form keeps mq-bridge's result for a constant or a computed number.
  const checksUnit = site.isLenient || name !== undefined;
  return (inputs) => {
    const [value = Date.now()] = inputs;
    const style = styleOf(inputs);
    if (checksUnit && looksLikeSeconds(value)) return Moment.unreadable(() => ambiguousUnit(name));
    return createMoment(value, style, name);
  };
}

/** As seconds, such a number is between 2001 and 2286. As milliseconds, which `d` takes, it is in the first months of 1970. */
function looksLikeSeconds(value: Value): boolean {
  return isNumber(value) && toDouble(value) >= 1e9 && toDouble(value) < 1e10;
}

function ambiguousUnit(name: string | undefined): Error {
  return unreadableValue(
    `d() takes milliseconds, but ${name ?? "its argument"} looks like Unix seconds`,
    `write d(${name ?? "seconds"} * 1000)`,
  );
}

function prepareParseDate(site: CallSite): Call {
  const [name = "the first argument of parseDate"] = site.names;
  const readerOf = preparedArgument(site, 1, (format) => compileFormat(compileDateReader, format));
  const styleOf = prepareStyle(site, 2, true);
  const format = typeof site.constants[1] === "string" ? `the format ${site.constants[1]}` : "the given format";
  const createError = (): Error =>
    unreadableValue(`${name} is not a valid date in ${format}`, "check the format, and its order of day and month");

  return (inputs) => {
    const [value = null] = inputs;
    const style = styleOf(inputs);
    if (value === null || value === "") return createMoment(value, style);

    // A date such as 20260131 is a number in JSON.
    const text = isNumber(value) ? numberText(value) : value;
    const time = typeof text === "string" ? readerOf(inputs).read(text) : undefined;
    return time ? Moment.of(time, style) : Moment.unreadable(createError);
  };
}

/** @param index The optional argument that names the time zone. */
function prepareStyle(site: CallSite, index: number, isExact: boolean): (inputs: readonly Value[]) => MomentStyle {
  if (index < site.constants.length)
    return preparedArgument(site, index, (zone) => ({ zone: findZone(zone), isExact }));
  const style = { isExact };
  return () => style;
}
