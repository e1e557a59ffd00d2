/** A mistake in the command or in its file. The user sees the message, and no stack trace. */
export class UsageError extends Error {}
