CREATE DATABASE IF NOT EXISTS `{{database}}` CHARACTER SET utf8mb4;
CREATE USER IF NOT EXISTS '{{user}}'@'%';
GRANT SELECT, INSERT ON `{{database}}`.* TO '{{user}}'@'%';
USE `{{database}}`;

-- The form is the one that the words were written in: sent twice, it is written once.
CREATE TABLE IF NOT EXISTS message (
	id INT AUTO_INCREMENT PRIMARY KEY,
	form CHAR(36) UNIQUE,
	words VARCHAR(200) NOT NULL
);
INSERT IGNORE INTO message (id, form, words) VALUES (1, 'first', 'Welcome! This line comes from the database.');
