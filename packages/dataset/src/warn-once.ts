import { type OpenContext, sessionKey } from "@mqb/sdk";

type Context = Pick<OpenContext, "session" | "log">;

const WARNED = sessionKey<Set<string>>("file warnings");

/** Logs the first warning of each kind in a run, however often the endpoint reconnects. */
export function warnOnce(context: Context, kind: string, message: string): void {
  if (isFirst(context, kind)) context.log.warn(message);
}

/** Whether nothing of this kind was logged in the run so far. */
export function isFirst({ session }: Context, kind: string): boolean {
  const logged = session.ensure(WARNED, () => new Set());
  return logged.size < logged.add(kind).size;
}

/** Returns the listener that gives `csv.on_mismatch: warn` its warning. */
export function warnOfDroppedField(target: string, context: Context): (key: string) => void {
  return (key) => {
    const name = JSON.stringify(key.slice(0, 60));
    warnOnce(
      context,
      "dropped field",
      `${target}: csv.on_mismatch: warn omits fields without a column, such as ${name}`,
    );
  };
}
