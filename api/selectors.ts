/** Evaluates label selectors and node selector requirements as Kubernetes does. */

type Labels = Readonly<Record<string, string>>;

export type Requirement = {
  readonly key: string;
  readonly operator: string;
  readonly values?: readonly string[] | undefined;
};

export type Selector = {
  readonly matchLabels?: Labels | undefined;
  readonly matchExpressions?: readonly Requirement[] | undefined;
};

export const meetsRequirement = (labels: Labels, { key, operator, values = [] }: Requirement): boolean => {
  const value = Object.hasOwn(labels, key) ? labels[key] : undefined;
  switch (operator) {
    case 'In':
      return value !== undefined && values.includes(value);
    case 'NotIn':
      return value === undefined || !values.includes(value);
    case 'Exists':
      return value !== undefined;
    case 'DoesNotExist':
      return value === undefined;
    case 'Gt':
      return Number(value) > Number(values[0]);
    case 'Lt':
      return Number(value) < Number(values[0]);
    default:
      return false;
  }
};

/** The selector as a list of requirements that must all be met. */
export const toRequirements = ({ matchLabels = {}, matchExpressions = [] }: Selector): readonly Requirement[] => [
  ...Object.entries(matchLabels).map(([key, value]) => ({ key, operator: 'In', values: [value] })),
  ...matchExpressions,
];

/** An empty selector matches everything. */
export const matchesSelector = (labels: Labels, selector: Selector): boolean =>
  toRequirements(selector).every((requirement) => meetsRequirement(labels, requirement));
