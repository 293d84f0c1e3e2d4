import type * as en from '../block.ts'
import { counted } from './common.ts'

export const text: typeof en.text = {
  search: 'Número de bloque o identificador de transacción',
  find: 'Buscar',
  badQuery: 'Escriba un número como 42, o los 64 caracteres del identificador de una transacción.',
  title: (height) => `Bloque ${height}`,
  open: (height) => `Abrir el bloque ${height}`,
  transaction: 'Transacción',
  position: 'Posición',
  positionIn: (position, count) => `${position} de ${count}`,
  verifying: 'Verificando…',
  verified: 'Este dispositivo verificó la huella y las firmas del bloque. El bloque es definitivo.',
  hadInvalidAnswer:
    'La respuesta de otro nodo no pasó la verificación. Avise a los administradores de la red.',
  noIds:
    'No se listan los identificadores de las transacciones, porque quien tenga uno puede obtener su recibo.',
  openParent: 'Abrir el bloque anterior',
  again: 'Buscar otra vez',
  checkProof: 'Verificar un comprobante',
  genesis: 'Este es el génesis, con el que empezó la red. Su huella es el identificador de la red.',
  reasons: {
    invalid:
      'La respuesta de un nodo no pasó la verificación, y por eso no se muestra nada. Puede haber sido alterada. Avise a los administradores de la red.',
    superseded: 'Los miembros descartaron este bloque al recuperar la red. Ya no cuenta.',
    notFinal:
      'Todavía no es definitivo, así que no se puede verificar. Aún no lo firmaron suficientes nodos.',
    pruned:
      'Los nodos que respondieron ya no guardan este bloque o sus firmas, así que no se puede verificar aquí. Pregunte a un miembro que tenga un archivo histórico.',
    notFound:
      'Ningún nodo de los que respondieron conoce este número o identificador. Un nodo puede olvidar las transacciones de los bloques que ya no guarda.',
  },
  contents: 'Qué ocurrió en él',
  noContents: 'Este bloque no tiene transacciones.',
  hidden: (n, isRest) =>
    `${counted(n, 'transacción', 'transacciones')}${isRest ? ' más' : ''}, de un tipo que no se muestra aquí`,
  whyHidden:
    'Solo los administradores de las instituciones pueden listar un bloque entero. Esta página describe la transacción que usted buscó, y las lecturas y los permisos del paciente que inició sesión.',
  noRecords: 'Un bloque no contiene registros médicos ni nombres de personas.',
  kinds: {
    read: (n) => counted(n, 'solicitud para leer registros', 'solicitudes para leer registros'),
    outageRead: (n) =>
      counted(
        n,
        'aviso de una lectura durante una caída de la red',
        'avisos de una lectura durante una caída de la red',
      ),
    consent: (n) => counted(n, 'permiso o rechazo', 'permisos o rechazos'),
    consentChange: (n) => counted(n, 'cambio en un permiso', 'cambios en un permiso'),
    revocation: (n) =>
      counted(n, 'retirada de un permiso o rechazo', 'retiradas de un permiso o rechazo'),
    enrolment: (n) => counted(n, 'cuenta nueva', 'cuentas nuevas'),
    account: (n) => counted(n, 'cambio en una cuenta', 'cambios en una cuenta'),
    records: (n) => counted(n, 'cambio en un historial', 'cambios en un historial'),
    erasure: (n) =>
      counted(n, 'paso de un borrado de registros', 'pasos de un borrado de registros'),
    custody: (n) =>
      counted(
        n,
        'paso de la custodia de registros y sus claves',
        'pasos de la custodia de registros y sus claves',
      ),
    emergency: (n) =>
      counted(n, 'paso de un acceso de emergencia', 'pasos de un acceso de emergencia'),
    family: (n) =>
      counted(
        n,
        'paso sobre contactos, representantes o recuperación',
        'pasos sobre contactos, representantes o recuperación',
      ),
    search: (n) => counted(n, 'solicitud de búsqueda', 'solicitudes de búsqueda'),
    index: (n) =>
      counted(
        n,
        'cambio en un índice de búsqueda o una comprobación de identidad',
        'cambios en un índice de búsqueda o una comprobación de identidad',
      ),
    membership: (n) =>
      counted(
        n,
        'paso de la gestión de los miembros de la red',
        'pasos de la gestión de los miembros de la red',
      ),
    rules: (n) =>
      counted(n, 'paso para fijar las reglas de la red', 'pasos para fijar las reglas de la red'),
    research: (n) =>
      counted(n, 'paso de una entrega de datos anónimos', 'pasos de una entrega de datos anónimos'),
    trial: (n) => counted(n, 'paso de un ensayo clínico', 'pasos de un ensayo clínico'),
    credential: (n) =>
      counted(n, 'paso con una credencial anónima', 'pasos con una credencial anónima'),
    coin: (n) => counted(n, 'operación con monedas', 'operaciones con monedas'),
    claim: (n) =>
      counted(n, 'paso de una reclamación al seguro', 'pasos de una reclamación al seguro'),
    drug: (n) =>
      counted(n, 'paso del rastreo de un medicamento', 'pasos del rastreo de un medicamento'),
    failed: (n) =>
      counted(n, 'transacción fallida y sin efecto', 'transacciones fallidas y sin efecto'),
    unknown: (n) =>
      counted(
        n,
        'transacción cuyo tipo esta página no puede saber',
        'transacciones cuyo tipo esta página no puede saber',
      ),
  },
}
