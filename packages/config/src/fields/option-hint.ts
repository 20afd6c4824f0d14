import type { Side } from "@mqb/core/plugin";
import type { Field } from "./field.ts";
import { normalized, type OptionName, optionsOf, sameOptions, similarOptions, synonymOf } from "./similar-options.ts";

/** An option that a component does not have. */
export interface UnknownOption {
  /** The dotted path, as written. */
  readonly name: string;
  /** The root field of the component. */
  readonly shape: Field;
  /** The argument for `mqb describe`. */
  readonly owner: string;
  readonly side: Side | undefined;
  /** Further valid names, such as the parameters of a driver. */
  readonly others?: readonly string[];
  /** The remedy if the name belongs to another component or to the command. It is preferred to a merely similar name. */
  readonly elsewhere?: string | undefined;
}

/** Leads from an unknown option to the one that was meant. Returns `undefined` if nothing is similar. */
export function suggestOption({ name, shape, side, others = [], elsewhere }: UnknownOption): string | undefined {
  const declared = declaredHint(name, shape);
  if (declared !== undefined) return declared;
  const options = optionsOf(shape).filter((option) => option.name !== name);
  const names = [...options.filter((option) => appliesTo(option, side)).map((option) => option.name), ...others];
  const synonym = synonymOf(name, names);
  const same = sameOptions(name, names);
  // A name of the top level is more likely than a nested one that happens to be equal, such as `encryption.key`.
  const isNested = same.every((one) => one.includes("."));
  const certain = synonym !== undefined && isNested ? [synonym] : same;
  if (elsewhere !== undefined && isNested && synonym === undefined) return elsewhere;
  const found = certain.length > 0 ? certain : preferCommon(similarOptions(name, names), shape);
  if (found.length > 0) return `did you mean ${found.map((one) => `"${one}"`).join(" or ")}?`;
  const opposite = options.filter((option) => !appliesTo(option, side)).map((option) => option.name);
  const [other] = [...sameOptions(name, opposite), ...similarOptions(name, opposite)];
  return other && `"${other}" is similar, but applies only to ${side === "input" ? "a target" : "a source"}`;
}

/** The suggestion, or else the valid names after `label`, and then the command that documents them. */
export function optionHint(unknown: UnknownOption, label: string): string {
  const suggestion = suggestOption(unknown) ?? `${label}: ${siblingsOf(unknown).join(", ") || "none"}`;
  return withDescribe(suggestion, unknown.owner);
}

/** Appends the command that documents `owner`, or the middleware to which the hint refers. */
export function withDescribe(hint: string, owner: string): string {
  const name = /^use the step "(\w+)"/.exec(hint)?.[1] ?? owner;
  return `${hint}${hint.endsWith("?") ? " See" : "; see"} \`mqb describe ${name}\``;
}

/** `x-mqb-option-hints`, whose keys are lists of names. */
export function declaredHint(name: string, shape: Field): string | undefined {
  const hints = (shape.annotations["option-hints"] ?? {}) as Readonly<Record<string, string>>;
  return Object.entries(hints).find(([names]) => names.split(" ").includes(normalized(name)))?.[1];
}

function preferCommon(names: readonly string[], shape: Field): readonly string[] {
  const groups = shape.annotations["groups"] as Readonly<Record<string, string>> | undefined;
  const common = names.filter((name) => groups?.["common"]?.split(" ").includes(name));
  return common.length > 0 ? common : names;
}

function appliesTo(option: OptionName, side: Side | undefined): boolean {
  return side === undefined || (option.side ?? side) === side;
}

/** The members of the option that the name starts with, or else the options of the top level. */
function siblingsOf({ name, shape, side, others = [] }: UnknownOption): string[] {
  const names = optionsOf(shape).flatMap((option) => (appliesTo(option, side) ? option.name : []));
  const parentOf = (path: string): string => path.slice(0, Math.max(0, path.lastIndexOf(".")));
  const members = names.filter((one) => parentOf(name) !== "" && parentOf(one) === parentOf(name));
  return members.length > 0 ? members : [...names.filter((one) => parentOf(one) === ""), ...others];
}
