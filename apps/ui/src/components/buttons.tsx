import { type ComponentProps, createContext, useContext } from "react";

export const READ_ONLY_REASON = "You logged in with the read-only token, which cannot change anything.";

/** Whether the session has the read-only token, and whether mqb has stopped responding. */
export const Access = createContext({ isReadOnly: false, isDisconnected: false });

interface ButtonProps extends ComponentProps<"button"> {
  /** Ignores clicks. Unlike `disabled`, it keeps the keyboard focus. */
  readonly isBlocked?: boolean | undefined;
}

export function Button({ isBlocked, onClick, ...props }: ButtonProps) {
  return (
    <button
      type="button"
      {...props}
      aria-disabled={isBlocked}
      onClick={(event) => (isBlocked ? event.preventDefault() : onClick?.(event))}
    />
  );
}

/** A button for an operation that changes something. It needs a connection and full access, and a double click counts once. */
export function ActionButton({ isBlocked, onClick, ...props }: ButtonProps) {
  const { isReadOnly, isDisconnected } = useContext(Access);
  if (isReadOnly) return <Button {...props} disabled title={READ_ONLY_REASON} />;
  return (
    <Button
      {...props}
      title={isDisconnected ? "mqb does not respond." : props.title}
      isBlocked={isBlocked || isDisconnected}
      onClick={(event) => (event.detail > 1 ? event.preventDefault() : onClick?.(event))}
    />
  );
}
