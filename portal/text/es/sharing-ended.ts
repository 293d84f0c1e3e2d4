import type * as en from '../sharing-ended.ts'

export const text: typeof en.text = {
  ended: (place) => `Este permiso terminó porque ${place} dejó la red.`,
  tookOver: (successor, departed) =>
    `${successor} guarda ahora los registros de ${departed}. Este permiso solo pasa a ese hospital si usted lo decide.`,
  refused: {
    all: (place) =>
      `Una prohibición mantiene todo esto cerrado para ${place}, aunque usted lo comparta. Quite primero la prohibición.`,
    part: (place) =>
      `Una prohibición o un límite mantiene una parte cerrada para ${place}, aunque usted la comparta.`,
  },
  shareSame: (place) => `Compartir lo mismo con ${place}`,
  choose: (place) => `Elegir lo que puede ver ${place}`,
  shared: (place) => `Ahora comparte con ${place}, con los mismos límites.`,
  remove: 'Quitar de esta lista',
  removeFor: (name) => `Quitar de esta lista: ${name}`,
  removed: 'Se quitó de esta lista.',
}
