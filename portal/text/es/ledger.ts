import type * as en from '../ledger.ts'

export const text: typeof en.text = {
  block: 'Bloque',
  time: 'Fecha y hora',
  hash: 'Huella (hash)',
  parent: 'Huella del bloque anterior',
  transactions: 'Transacciones',
  signers: 'Firmado por',
  quorum: (signed, all, needed) =>
    `Firmaron ${signed} de ${all} nodos, y un bloque necesita ${needed}.`,
  signedLater: (height) => `Firmaron el bloque ${height}, cuyo historial contiene este.`,
  votersChanged:
    'Los miembros o sus claves cambiaron desde entonces. Este dispositivo verificó cada cambio y usó las claves de aquel momento.',
  id: 'Identificador de la transacción',
  result: 'Resultado',
  succeeded: 'Se anotó sin errores.',
  failed: (code) => `Falló y no tuvo efecto (${code}).`,
  recorded: 'Los hospitales anotaron una transacción',
  recordedFailure: 'Los hospitales anotaron una transacción fallida',
  decisions: {
    permit: (purpose) => `Se permitió el acceso a registros para ${purpose}.`,
    deny: (purpose) => `Se negó el acceso a registros para ${purpose}.`,
  },
  action: 'Acción solicitada',
  actions: {
    query: 'Buscar',
    read: 'Leer',
    write: 'Escribir',
    append: 'Agregar',
    export: 'Exportar',
    reshare: 'Compartir con otros',
    decrypt: 'Descifrar',
  },
  record: 'Registro solicitado',
  opened: 'Registros de este permiso',
  events: 'Eventos',
  requester: 'Cuenta que lo pidió',
  patient: 'Cuenta del paciente',
  present: 'El libro de la red contenía esta entrada',
  absent: 'El libro de la red no contenía esa entrada',
  key: 'Clave',
  value: 'Valor',
  details: 'Identificadores y detalles técnicos',
  limits:
    'El comprobante no contiene nombres. No demuestra quién se lo dio ni qué ocurrió después.',
  stateLimits: 'Una entrada puede referirse a algo que ya terminó, como un permiso retirado.',
}
