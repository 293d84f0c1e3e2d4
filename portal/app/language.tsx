/** The language switch. Each language is a build of its own, which the gateway picks by a cookie. */
import type { JSX } from 'preact'
import { putLinkBack } from '../account/link.ts'
import { putChartLinkBack } from '../clinician/arrived-link.ts'

const LANGUAGES = { en: 'English', es: 'Español' }

export const isEnglish = (): boolean => document.documentElement.lang === 'en'

function switchTo(language: string): void {
  document.cookie = `stele-language=${language}; Max-Age=31536000; SameSite=Lax`
  putLinkBack()
  putChartLinkBack()
  location.reload()
}

export function LanguageButtons({ look = '' }: { readonly look?: string }): JSX.Element {
  const others = Object.entries(LANGUAGES).filter(([tag]) => tag !== document.documentElement.lang)
  return (
    <div class="actions">
      {others.map(([tag, name]) => (
        <button key={tag} class={`button ${look}`} lang={tag} onClick={() => switchTo(tag)}>
          {name}
        </button>
      ))}
    </div>
  )
}
