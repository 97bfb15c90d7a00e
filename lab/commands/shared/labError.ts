/** A failure that the user can fix. Only its message is printed, without a stack trace. */
export class LabError extends Error {}

/** Invalid arguments. The message is printed with the command's usage. */
export class UsageError extends LabError {}
