import { type ComponentProps, createContext, useContext } from "react";

export const READ_ONLY_REASON = "You logged in with the read-only token, which cannot change anything.";

/** Whether the session has the read-only token. */
export const ReadOnly = createContext(false);

/** A button for an operation that changes something. It is disabled for the read-only token. */
export function ActionButton(props: ComponentProps<"button">) {
  const isReadOnly = useContext(ReadOnly);
  return <button type="button" {...props} {...(isReadOnly && { disabled: true, title: READ_ONLY_REASON })} />;
}
