import { isLimitError, parseJson } from "@mqb/json";
import { unreadableValue } from "../errors.ts";
import { fromJson, toJson, type Value } from "../value.ts";
import type { Call, CallSite, ZenFunction } from "./arguments.ts";

export const JSON_TEXT: Readonly<Record<string, ZenFunction>> = {
  parseJson: { inputs: [1, 1], prepare: prepareParseJson },
  toJson: {
    inputs: [1, 1],
    call([value = null], steps) {
      const text = toJson(value);
      steps.stepText(text.length);
      return text;
    },
  },
};

/** Any value but a string is returned as it is, because one source delivers a JSON column as text, and another parsed. */
function prepareParseJson({ names: [name = "the argument of parseJson"] }: CallSite): Call {
  return ([text = null], steps): Value => {
    if (typeof text !== "string") return text;
    if (text === "") return null;

    steps.stepText(text.length);
    try {
      return fromJson(parseJson(Buffer.from(text)));
    } catch (error) {
      if (isLimitError(error)) throw error;
      throw unreadableValue(`${name} is not valid JSON`);
    }
  };
}
