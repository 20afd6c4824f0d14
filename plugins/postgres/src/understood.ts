import { sqlErrors } from "@mqb/sql";

/** What the server has against a statement of the user's becomes a `config` error that names its field. */
export async function understood<T>(prepared: Promise<T>, field: string): Promise<T> {
  try {
    return await prepared;
  } catch (cause) {
    const { code, message } = cause as { readonly code?: unknown; readonly message: string };
    if (!/^(?:0A|22|42)/.test(String(code))) throw cause;
    throw sqlErrors.STATEMENT({ field, reason: message }, { cause });
  }
}
