/** The words for a sharing that the network's policy refuses in whole or in part. */
export const text = {
  blocked: 'They cannot read anything with this sharing. The network’s rules do not allow it.',
  mayChange: 'It starts to work if the rules or their job change. Stop it if you do not want that.',
  wouldApply: (terms: string): string => `If that changes, this will apply: “${terms}”`,
  limited: 'The network’s rules do not allow all of this, so they may see less.',
  roles: (roles: string): string => `This holds only for staff with these jobs: ${roles}.`,
}
