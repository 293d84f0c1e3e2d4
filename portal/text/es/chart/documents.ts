import type * as en from '../../chart/documents.ts'

export const text: typeof en.text = {
  added: {
    struck: (words) => `[tachado: ${words}]`,
    hidden: (words) => `[oculto en el original: ${words}]`,
    picture: '[imagen]',
    cut: '[el resto no se muestra]',
    patient: 'Paciente',
    born: 'Fecha de nacimiento',
    number: 'Número de expediente',
    date: 'Fecha',
    visit: 'Consulta',
    author: 'Escrito por',
    signer: 'Firmado por',
    custodian: 'Guardado por',
  },
  otherPerson:
    'Este documento puede ser de otra persona. El nombre o la fecha de nacimiento no coincide con estos registros.',
  struckStart: 'Tachado:',
  struckEnd: 'Fin del texto tachado.',
  page: (page, pages) => `Página ${page} de ${pages}`,
  previous: 'Página anterior',
  next: 'Página siguiente',
  larger: 'Ampliar',
  smaller: 'Reducir',
  pageText: 'Texto de esta página',
  pageTextHint: 'Este texto no incluye imágenes ni indica qué está tachado.',
  noText: 'Esta página no tiene texto que podamos leer o buscar.',
  partial: 'Pueden faltar partes de esta página. Descargue el archivo para verla completa.',
  locked: 'Este archivo necesita una contraseña. Descárguelo para abrirlo.',
  failed: 'No podemos mostrar este archivo aquí. Descárguelo para abrirlo.',
  searching: 'Seguimos buscando dentro de los documentos…',
  unsearched: (count) =>
    `${count} ${count === 1 ? 'registro tiene' : 'registros tienen'} páginas escaneadas u otros archivos en los que no pudimos buscar por completo.`,
}
