-- Each binding that still exists starts after the server, and creates its account again.
UPDATE mysql.global_priv JOIN mysql.roles_mapping USING (Host, User)
	SET Priv = JSON_SET(Priv, '$.account_locked', true) WHERE Role = 'roboconf:accounts' AND Host = '%';
FLUSH PRIVILEGES;
