import type * as en from '../language.ts'

export const text: typeof en.text = {
  title: 'Idioma',
  lead: 'Este dispositivo recuerda su elección. Al cambiarla, tendrá que desbloquear su cuenta otra vez. La traducción al español es automática y nadie la ha revisado. Si tiene dudas, pregunte en su hospital.',
  englishOnly: 'Las pantallas del personal solo están en inglés',
}
