/** A count with its noun, such as `1 member` or `1,200 keys`. */
export const pluralize = (count: number, singular: string, several = `${singular}s`): string =>
  `${count.toLocaleString('en')} ${count === 1 ? singular : several}`;
