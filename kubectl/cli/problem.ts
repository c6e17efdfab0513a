/** A failure that ends the command. The message says what is wrong and what to do. */
export class Problem extends Error {
  override readonly name = 'Problem';
}
