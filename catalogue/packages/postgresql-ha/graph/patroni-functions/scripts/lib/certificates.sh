# shellcheck shell=bash
# Issues the certificate of this member. It needs cluster.sh.
#
# Each member derives the key of the authority from the secret that all of them have, so no key travels between machines.

# authority_key prints that key: an ECPrivateKey of RFC 5915 for the curve P-256, whose number is a hash of the secret.
authority_key() {
	local number
	number=$(printf 'postgresql-ha authority %s' "$cluster_secret" | sha256sum | cut -c 1-64)
	basenc --base16 --decode <<<"30310201010420${number^^}A00A06082A8648CE3D030107" | openssl pkey -inform DER
}

# issue_certificates writes ca.pem and member.pem, unless they belong to the secret and to this member already.
issue_certificates() (
	local days=36500
	umask 077
	cd "$cluster" || exit

	if [[ $(authority_key | openssl pkey -pubout) != "$(openssl x509 -in ca.pem -noout -pubkey 2>/dev/null)" ]]; then
		openssl req -new -x509 -days "$days" -key <(authority_key) -subj '/CN=postgresql-ha authority' -config /dev/null \
			-addext basicConstraints=critical,CA:TRUE -addext keyUsage=critical,keyCertSign \
			-addext subjectKeyIdentifier=hash -out ca.new
		mv ca.new ca.pem
	fi
	if openssl verify -CAfile ca.pem -verify_hostname "$host" member.pem &>/dev/null; then return; fi

	openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out member.new
	openssl req -new -key member.new -subj "/O=$member" -config /dev/null -out request.new
	openssl req -x509 -in request.new -days "$days" -CA ca.pem -CAkey <(authority_key) -config /dev/null \
		-addext "subjectAltName=DNS:$host" -addext extendedKeyUsage=serverAuth,clientAuth \
		-addext authorityKeyIdentifier=keyid -out certificate.new
	cat certificate.new >>member.new
	rm request.new certificate.new
	sync ca.pem member.new
	mv member.new member.pem
)
