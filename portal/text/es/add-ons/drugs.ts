import type * as en from '../../add-ons/drugs.ts'

export const text: typeof en.text = {
  title: 'Comprobar un medicamento',
  lead: 'Compruebe que un medicamento es auténtico y vea si el fabricante retiró alguno del mercado.',
  off: 'La comprobación de cajas está desactivada. Sus medicamentos están en sus registros.',
  check: 'Comprobar una caja',
  code: 'Código de la caja',
  codeHint:
    'Escriba lo que está impreso junto al código cuadrado, así: (01)0952…(21)A7… También puede pegar el enlace.',
  submit: 'Comprobar',
  checking: 'Comprobando…',
  badCode: 'No pudimos leer ese código. Revíselo e inténtelo de nuevo.',
  verdicts: {
    genuine: 'Este medicamento es auténtico.',
    unknown: 'No conocemos este código. Pregunte en su farmacia antes de usar el medicamento.',
    duplicate: 'Puede ser falso. Pregunte en su farmacia antes de usarlo.',
    'already dispensed':
      'Ya se entregó una caja con este código. Si no fue para usted o su familia, pregunte en su farmacia.',
    expired: 'Este medicamento está vencido. Pida una caja nueva en su farmacia.',
    recalled:
      'Este medicamento fue retirado del mercado. Llame a su farmacia antes de su próxima dosis.',
  },
  noSerial:
    'Ese código es igual en todas las cajas. Use el código cuadrado, que tiene una parte (21).',
  noSeparator:
    'Puede que la lectura esté incompleta. Escriba el código tal como está impreso, con sus paréntesis.',
  yours: 'Su farmacia le entregó esta caja a usted.',
  flagged:
    'Se calentó o se enfrió demasiado en el camino. Pregunte en su farmacia antes de usarlo.',
  recalls: 'Sus medicamentos retirados del mercado',
  noRecalls: 'Ningún medicamento que su farmacia le entregó aquí fue retirado del mercado.',
  unread: (places) =>
    `No pudimos consultar en ${places} si hay medicamentos retirados del mercado.`,
  unnamed: 'Un medicamento',
  call: (place) => `Llame a la farmacia de ${place} antes de su próxima dosis.`,
  why: 'Motivo',
  lot: 'Lote',
  serial: 'Número de serie',
  given: 'Lo recibió el',
  missing: 'No se sabe por ahora',
}
