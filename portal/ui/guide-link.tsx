/** The link from a screen to its page of the manual, which the gateway serves beside the portal. */
import type { JSX } from 'preact'
import { text } from '../text/common.ts'
import { Icon } from './icon.tsx'

/**
 * A page of the manual, by its path in the repository and with an optional anchor.
 * Write it as one literal, so that test/docs/links.test.ts checks that it exists.
 */
export type Guide = `docs/${string}.md${'' | `#${string}`}`

/** Opens the guide in a new tab, because leaving the page would lock the account and clear its forms. */
export function GuideLink({ guide }: { readonly guide: Guide }): JSX.Element {
  const address = guide.replace('README', 'index').replace('.md', '.html')
  return (
    <footer class="guide">
      <a class="button quiet small" href={address} target="_blank" rel="noopener noreferrer">
        <Icon name="info" />
        {text.guide}
      </a>
    </footer>
  )
}
