/** An error that aborts the command. Its message states what is wrong and what to do. */
export class CommandError extends Error {
  override readonly name = 'CommandError';
}

export class ClusterNotFoundError extends CommandError {}
