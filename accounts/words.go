package accounts

import (
	"strings"
	"unicode"

	"github.com/licet/licet/names"
)

// wordsOf reads a table of words.
func wordsOf(list string) map[string]bool {
	words := map[string]bool{}
	for _, word := range strings.Fields(list) {
		words[strings.ReplaceAll(word, "_", " ")] = true
	}
	return words
}

// What lists say of accounts, in the languages in which spreadsheets write yes, no, true and false. No word means the opposite in another of them.
var (
	yes = wordsOf(`yes y true 1 ja j wahr oui vrai sí si sì verdadero vero sim verdadeiro waar tak prawda ano áno pravda kyllä tosi sant sand igen igaz да истина`)
	no  = wordsOf(`no n false 0 nein falsch non faux falso não nao nee onwaar nie fałsz ne nepravda ei epätosi nej nei usant falskt falsk nem hamis нет ложь`)

	active = wordsOf(`active enabled activated unblocked aktiv aktiviert actif activé activée activo activa activado habilitado attivo attiva attivato abilitato
		ativo ativa ativado actief ingeschakeld aktywny aktywna aktivní aktívny aktiivinen aktivt aktív`)
	inactive = wordsOf(`inactive not_active blocked disabled deactivated suspended locked deleted removed terminated departed expired revoked
		blocked_(admin) blocked_(limit) blocked_(directory)
		inaktiv nicht_aktiv gesperrt blockiert deaktiviert gelöscht ausgeschieden inactif bloqué bloquée désactivé désactivée suspendu suspendue supprimé supprimée
		inactivo inactiva bloqueado bloqueada desactivado desactivada deshabilitado suspendido inattivo inattiva bloccato bloccata disattivato disattivata disabilitato sospeso
		inativo inativa desativado desativada inactief geblokkeerd uitgeschakeld nieaktywny nieaktywna zablokowany neaktivní neaktívny passiivinen inaktivt inaktív`)

	// states are columns that are about a state.
	states = wordsOf(`state status statut état etat zustand estado stato situação stav tila tilstand állapot`)
	// fillers don't change what a column is about.
	fillers = wordsOf(`account accounts user is login konto benutzer compte utilisateur cuenta usuario conto utente conta`)
	// others make of a column about activity or a state one about times or places.
	others = wordsOf(`last date time since changed directory sync province county`)

	// logins are what directories call that by which people log in.
	logins = wordsOf(`account accountname login loginname logon logonname userlogonname user username userprincipalname upn samaccountname uid mail email emailaddress primaryemail`)
	// permanentIDs are what they call that which stays when a name changes. A plain id may be a row's number.
	permanentIDs = wordsOf(`externalid objectid objectguid entryuuid`)
)

// plain is a word as the tables have it.
func plain(word string) string { return strings.ToLower(names.Person(word)) }

// key is the name of a column without what differs between its spellings: capitals, spaces, hyphens, a remark in brackets.
func key(header string) string {
	if at := strings.IndexAny(header, "(["); at > 0 {
		header = header[:at]
	}
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return r
		}
		return -1
	}, plain(header))
}

// wordsWithin are the words of a column's name, also of one such as accountEnabled.
func wordsWithin(header string) []string {
	var spaced strings.Builder
	previous := ' '
	for _, r := range names.Person(header) {
		if !unicode.IsLetter(r) {
			r = ' '
		}
		if unicode.IsUpper(r) && unicode.IsLower(previous) {
			spaced.WriteByte(' ')
		}
		spaced.WriteRune(r)
		previous = r
	}
	return strings.Fields(strings.ToLower(spaced.String()))
}
