/**
 * The viewer gets the link's key. So it is that of the portal which the patient already trusts, and
 * never one at an address that another member has announced.
 */
export const withViewerAt = (origin: string, link: string): string =>
  `${origin}/viewer.html${new URL(link).hash}`
