package accountlist

// This file lists the column titles that licet recognises in a list of users that was exported from an identity
// provider, a directory or a staff database. The titles show which column has the login, and which columns say whether
// a user is still active or has left.

// plainLoginRank is the index in loginTitles of explicit titles such as "login" and "username".
const plainLoginRank = 2

// Column titles, in the form that titleKey returns: in lower case, without spaces or punctuation.
var (
	// principalTitles name Microsoft's user principal name, such as ann@example.com.
	principalTitles = wordSet(`
		userprincipalname upn userlogonname benutzerprinzipalname nomdutilisateurprincipal
		nomprincipaldelutilisateur nombreprincipaldeusuario nombreprincipaldelusuario nomeentitàutente
		nomeprincipaldousuário`)
	// shortLoginTitles name Active Directory's login without a domain, such as ann.
	shortLoginTitles = wordSet(`samaccountname prewindows2000logonname`)
	// loginTitles are the columns that people log in with, the preferred ones first.
	loginTitles = []map[string]bool{
		principalTitles,
		shortLoginTitles,
		wordSet(`
			login loginname logon logonname username oktausername userlogin accountname benutzername anmeldename
			identifiant nomdutilisateur`),
		wordSet(`primaryemail primaryemailaddress primarysmtpaddress`),
		wordSet(`
			mail email emailaddress useremail memberemail workemail uid user account emailadresse mailadresse
			adresseemail adressemail courriel`),
	}
	mailTitles = wordSet(`mail email emailaddress emailadresse mailadresse adresseemail adressemail courriel`)
	// givenNameTitles suggest that the column "name" holds surnames.
	givenNameTitles = wordSet(`firstname givenname forename vorname prénom prenom voornaam`)
	// listHeadings may precede a plain list of logins.
	listHeadings = wordSet(`members users people logins mitglieder benutzer membres utilisateurs`)
	// permanentIDTitles name ids that stay the same when a name changes.
	permanentIDTitles = wordSet(`externalid objectid objectguid entryuuid`)
	// possibleIDTitles may name a permanent id, or only a row's or an employee's number. The column's values decide.
	possibleIDTitles = wordSet(`id userid oktaid oktauserid guid externaldirectoryobjectid objektid
		iddobjet iddelobjet iddeobjeto iddelobjeto iddoobjeto idoggetto`)

	// stateTitles are the identity providers' state columns whose meaning can't be derived from their
	// words.
	stateTitles = map[string]stateKind{
		"useraccountcontrol":          kindAccountControl,
		"oktauserstatus":              kindYesIsActive,
		"oktastatus":                  kindYesIsActive,
		"signinstatus":                kindYesIsActive,
		"signinallowed":               kindYesIsActive,
		"blockcredential":             kindYesIsInactive,
		"blocksignin":                 kindYesIsInactive,
		"signinblocked":               kindYesIsInactive,
		"archived":                    kindYesIsInactive,
		"isarchived":                  kindYesIsInactive,
		"softdeletiontimestamp":       kindDeletionTime,
		"softdeletiontimestamputc":    kindDeletionTime,
		"deleteddatetime":             kindDeletionTime,
		"deletiontime":                kindDeletionTime,
		"nsaccountlock":               kindYesIsInactive,
		"msdsuseraccountdisabled":     kindYesIsInactive,
		"dspwpaccountdisabled":        kindYesIsInactive,
		"preserveduser":               kindYesIsInactive,
		"logindisabled":               kindYesIsInactive,
		"pwdaccountlockedtime":        kindLockTime,
		"pwdendtime":                  kindEndDate,
		"shadowexpire":                kindEndDate,
		"accountexpires":              kindEndDate,
		"krbprincipalexpiration":      kindEndDate,
		"kerberosprincipalexpiration": kindEndDate,
		"loginexpirationtime":         kindEndDate,
		"employeeleavedatetime":       kindEndDate,
		"lastday":                     kindEndDate,
		"lastdayofemployment":         kindEndDate,
		"termdate":                    kindEndDate,
	}
	// lockOutTitles say that somebody has mistyped a password too often, in JumpCloud, eDirectory and OneLogin.
	lockOutTitles = wordSet(`accountlocked accountlockeddate lockedbyintruder lockeduntil`)
	// rehireTitles name the date on which a leaver came back.
	rehireTitles = wordSet(`rehiredate rehired rehiredon wiedereintritt`)
	// oneLoginTitles identify an export of OneLogin, which may have numbers for its states.
	oneLoginTitles = wordSet(`invalidloginattempts lockeduntil`)
	// oneLoginCodes translates those numbers for the columns "status" and "state". A number is an index into the list,
	// so status 2 is "suspended". Status 6 has no translation, and stays "6".
	oneLoginCodes = map[string][]string{
		"status": {
			"unactivated", "active", "suspended", "locked out", "password expired", "password reset", "6",
			"password pending", "security questions required",
		},
		"state": {"unapproved", "approved", "rejected", "unlicensed"},
	}
	// doubtfulTitles look like an account's state, but may mean a part of a country, a guest's invitation (Entra ID's
	// UserState), or a time (Okta's "activated").
	doubtfulTitles = wordSet(`state état etat estado stato userstate activated`)
	// postalTitles suggest that a column "state" is part of an address.
	postalTitles = wordSet(`
		city country countryregion countryorregion postalcode postcode zip zipcode street streetaddress address`)

	distinguishedNameTitles = wordSet(`distinguishedname dn`)
	// nonPersonClasses are the classes of directory objects other than people, including their names in Active
	// Directory's console.
	nonPersonClasses = wordSet(`
		group computer contact organizationalunit container foreignsecurityprincipal msdsmanagedserviceaccount
		msdsgroupmanagedserviceaccount securitygroupglobal securitygroupuniversal securitygroupdomainlocal
		distributiongroupglobal distributiongroupuniversal distributiongroupdomainlocal device serviceprincipal
		orgcontact`)
)
