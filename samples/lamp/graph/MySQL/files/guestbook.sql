-- The form is the one that the words were written in: sent twice, it is written once.
CREATE TABLE IF NOT EXISTS message (
	id INT AUTO_INCREMENT PRIMARY KEY,
	form CHAR(36) UNIQUE,
	words VARCHAR(200) NOT NULL
);
INSERT IGNORE INTO message (id, form, words) VALUES (1, 'first', 'Welcome! This line comes from the database.');
