import { call, type Result } from "../../api.ts";

export const MASK = "***";
/** Stands in for `${env:…}` and `${file:…}`, which the server does not resolve for a draft. */
const HIDDEN = "MQB_HIDDEN";
const SERVER_REFERENCE = /\$\{(?:env|file):[^}\n]*\}/g;

export type Source = Result<"configSource">;

/**
 * Validates the file itself if it is unchanged. In a draft, an error about a masked value is only a note.
 * A problem has a line only if `document` shows that line.
 */
export async function validate(document: string, source: Source, signal: AbortSignal) {
  if (document === source.document) {
    const result = await call("check", {}, signal);
    const problems = result.problems.map((problem) =>
      source.as_written && problem.source === source.source ? problem : { ...problem, line: 0 },
    );
    return { ...result, problems };
  }
  const variables: Record<string, string> = { ...source.variables, [HIDDEN]: MASK };
  const submitted = document.replace(SERVER_REFERENCE, () => `\${${HIDDEN}}`);
  const result = await call("check", { document: submitted, variables }, signal);
  const lines = submitted.split("\n");
  const isMasked = ({ line, column }: (typeof result.problems)[number]): boolean => {
    // From the key or value that the problem points to, up to the next member.
    const value = /^(?:\$\{[^}]*\}|[^,{}])*/.exec(lines[line - 1]?.slice(column - 1) ?? "")![0];
    return value.replace(/\$\{?(\w+)/g, (written, name: string) => variables[name] ?? written).includes(MASK);
  };
  const problems = result.problems.map((one) =>
    one.level === "error" && isMasked(one)
      ? { ...one, level: "note" as const, hint: "the value is masked here, so this may not apply to the file" }
      : one,
  );
  const errors = problems.filter(({ level }) => level === "error").length;
  return { ...result, problems, errors };
}
